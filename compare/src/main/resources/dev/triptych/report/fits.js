// The recommendation: where the time of each whole fit goes, and its convergence.

const FIT_STAGES = { loading: "#8b95a5", tuning: "#e6b422", training: "#6f5bd0", evaluation: "#b7acf0", refinement: "#cc79a7", finishing: "#c5cbd5" };

const fitLegend = (t, data) => ({ data, bottom: 3, padding: [2, 0], itemWidth: 16, itemHeight: 8, itemGap: 8, selectedMode: false, textStyle: { color: t.ink } });

function stagesOption(entries) {
  const t = theme();
  const stages = Object.keys(FIT_STAGES).filter((stage) => entries.some((entry) => entry.stages[stage] > 0));
  const style = axisStyle(t);
  return {
    animation: false,
    grid: { ...plainGrid, top: 12, bottom: 68 },
    legend: fitLegend(t, stages),
    tooltip: { ...tooltipStyle(t), trigger: "axis", axisPointer: { type: "shadow" }, valueFormatter: seconds },
    xAxis: acrossAxis(t, { type: "value", name: "time from the call (s)" }),
    yAxis: { ...style, type: "category", inverse: true, data: entries.map((entry) => entry.label + (entry.isCold ? " (warm-up)" : "")), splitLine: { show: false }, axisLabel: { ...style.axisLabel, color: t.ink, interval: 0, width: 90, lineHeight: 14, overflow: "break" } },
    series: stages.map((stage) => ({ name: stage, type: "bar", stack: "fit", barMaxWidth: 34, itemStyle: { color: FIT_STAGES[stage] }, data: entries.map((entry) => entry.stages[stage] ?? 0) })),
  };
}

/** The validation loss if every fit has one, otherwise the objective above the lowest of any fit. */
function fitQuantity(traces) {
  if (traces.every((trace) => trace.some((point) => point.validationLoss !== undefined))) {
    return { name: "validation loss", of: (point) => point.validationLoss, axis: { scale: true } };
  }
  const objectives = traces.flat().map((point) => point.objective);
  const lowest = Math.min(...objectives);
  const floor = 1e-6 * (Math.max(...objectives) - lowest) || 1;
  return {
    name: "objective above the lowest",
    of: (point) => Math.max(floor, point.objective - lowest),
    axis: { type: "log", min: floor, axisLabel: { formatter: (y) => number(y, 2), showMinLabel: false } },
  };
}

function fitCurvesOption(entries) {
  const t = theme();
  const shownQuantity = fitQuantity(entries.map((entry) => runs[entry.run].trace));
  const points = (entry) => runs[entry.run].trace.map((point) => [point.seconds, shownQuantity.of(point)]).filter(([, y]) => y !== undefined);
  return {
    animation: false,
    grid: { ...plainGrid, bottom: 68 },
    legend: fitLegend(t, entries.map((entry) => entry.label)),
    tooltip: { ...tooltipStyle(t), trigger: "axis", valueFormatter: (y) => number(y, 4) },
    xAxis: acrossAxis(t, { type: "value", name: "training time (s)", splitLine: { show: false } }),
    yAxis: valueAxis(t, { name: shownQuantity.name, splitLine: { show: false }, ...shownQuantity.axis }),
    series: entries.flatMap((entry) => [
      { name: entry.label, type: "line", symbol: symbol(entry.series), symbolSize: 5, data: points(entry), itemStyle: { color: colour(entry.series) }, lineStyle: { width: entry.label === verdict.recommendation.advised ? 3 : 1.75, type: dash(entry.series) } },
      ...phaseHighlights(entry.series, runs[entry.run], "seconds", points(entry)).filter((line) => line.name === "refinement"),
    ]),
  };
}

/** Puts the whole fits first, and moves the races to a section of their own. */
// oxlint-disable-next-line no-unused-vars -- start.js calls it
function drawFits() {
  if (!verdict.recommendation) return;
  const { entries, table } = verdict.recommendation;
  byId("fit-section").hidden = false;
  byId("fit-reason").append(...prose(verdict.reason));
  byId("architecture-section").hidden = !verdict.table;
  byId("architecture-note").textContent = verdict.hardware;
  byId("architecture-note").after(byId("race-axis").parentElement);
  byId("architecture-section").append(byId("race"), byId("scores"));
  drawTable("fit-scores", table);
  chart("stages", byId("fits"), {
    title: "Where the time goes",
    conditions: "",
    note: entries.some((entry) => entry.stages.refinement > 0) ? "Refinement is synchronous L-BFGS." : "",
    option: () => stagesOption(entries),
    table: () => ({ columns: ["run", ...Object.keys(FIT_STAGES)], rows: entries.map((entry) => [entry.label, ...Object.keys(FIT_STAGES).map((stage) => entry.stages[stage])]) }),
  });
  drawFitCurves(entries);
}

/** Losses on different rows cannot be compared, so each kind of rows has a chart of its own. */
function drawFitCurves(entries) {
  const iterative = entries.filter((entry) => runs[entry.run].trace.length > 1);
  const kinds = [...new Set(iterative.map((entry) => entry.rows))].toSorted((a, b) => a - b);
  const direct = entries.filter((entry) => !iterative.includes(entry)).map((entry) => entry.label + " records no curve.");
  kinds.forEach((kind, position) => {
    const shown = iterative.filter((entry) => entry.rows === kind);
    const returns = extraPhases(shown.map((entry) => runs[entry.run])).includes("best-weights") ? ["The last step returns to the best weights."] : [];
    chart(position === 0 ? "fit-curves" : "fit-curves-" + position, byId("fits"), {
      title: "Convergence of " + (kinds.length === 1 ? "each fit" : new Intl.ListFormat("en-GB").format(shown.map((entry) => entry.label))),
      conditions: "",
      note: (position === 0 ? direct : ["Trained or validated on other rows, so the losses of these charts cannot be compared."]).concat(returns).join(" "),
      option: () => fitCurvesOption(shown),
      phases: extraPhases(shown.map((entry) => runs[entry.run])).filter((phase) => phase === "refinement"),
      table: () => ({ columns: ["run", "seconds", "epochs", "objective", "validationLoss"], rows: shown.flatMap((entry) => runs[entry.run].trace.map((point) => [entry.label, point.seconds, point.epochs, point.objective, point.validationLoss])) }),
    });
  });
}
