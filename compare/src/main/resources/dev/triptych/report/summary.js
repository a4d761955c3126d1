// The first screen: which mode to use and why, the race as a chart, and a small table. All words
// and numbers are those of the verdict.

function drawVerdict() {
  const data = file.data.name || "your data";
  document.title = problem.name + " on " + data + " · Triptych";
  byId("facts").textContent = [data, count(file.data.rows) + " rows", count(file.data.features) + " features", problem.name, hasWeightDecay() ? "weight decay" : "λ = " + number(problem.lambda)].join("  ·  ");
  byId("headline").append(...prose(verdict.headline));
  byId("reason").append(...prose(verdict.reason));
  byId("precision").append(...prose(verdict.precision));
  byId("precision").hidden = verdict.precision === "";
  byId("notes").append(...verdict.notes.map((text) => element("li", {}, ...prose(text))));
  if (page.pointsPerRun !== undefined) {
    byId("thinned").textContent = "To keep this page small it holds at most " + count(page.pointsPerRun) + " points of each trace and spans of each worker; runs.json has them all.";
  }
}

const { way } = verdict;
/** The share of the way from the start to the optimum that is left. */
const left = (objective) => (objective - way.end) / (way.start - way.end);
const LOWEST = 3e-4;

/** Seconds on the axis of all races: until the last mode that gets there is there. */
const longest = 1.25 * Math.max(0, ...verdict.contests.flatMap((contest) => contest.entries.map((entry) => entry.seconds ?? 0)));
const finish = longest > 0 ? longest : Math.max(...runs.map((run) => run.trainSeconds));

/** When a run first reaches the level of the verdict, interpolated; infinite if never. */
function secondsToLevel({ trace }) {
  const level = verdict.level.objective;
  const i = trace.findIndex((point) => point.objective <= level);
  if (i <= 0) return i < 0 ? Infinity : trace[0].seconds;
  const [a, b] = [trace[i - 1], trace[i]];
  return a.seconds + ((b.seconds - a.seconds) * (a.objective - level)) / (a.objective - b.objective);
}

/** The run closest to an entry's median, so that the chart agrees with the table. */
function medianRun(entry) {
  const { run, runs: all } = series[entry.series];
  const distance = (each) => Math.abs(secondsToLevel(each) - entry.seconds);
  return entry.seconds === undefined ? run : all.reduce((best, each) => (distance(each) < distance(best) ? each : best), run);
}

const racePoints = (run) => run.trace.filter((point) => left(point.objective) > 0);
const raceCurve = (run) => racePoints(run).map((point) => [point.seconds, Math.max(LOWEST, left(point.objective))]);
const racePhases = (contest) => extraPhases(contest.entries.map(medianRun));

/** The median run may stop at the level of the verdict; a faint curve then shows one that went further. */
const longerRuns = (contest) => contest.entries.filter((entry) => medianRun(entry) !== series[entry.series].run).map((entry) => ({
  name: entry.label,
  type: "line",
  showSymbol: false,
  clip: true,
  tooltip: { show: false },
  data: raceCurve(series[entry.series].run),
  lineStyle: { width: 1, opacity: 0.4, color: colour(entry.series) },
}));

function raceOption(contest, width) {
  const t = theme();
  // On the page the caption names the phases, since a phone has no room for them here.
  const names = contest.entries.map((entry) => entry.label).concat(width === PICTURE_WIDTH ? phaseLegend(t, racePhases(contest)) : []);
  const levels = verdict.levels.filter((level) => left(level.objective) >= LOWEST);
  return {
    animation: false,
    grid: { ...plainGrid, bottom: 56 },
    // Curves often end at the same point, where labels would overlap.
    legend: { type: "scroll", data: names, bottom: 0, padding: [2, 0], itemWidth: 16, itemHeight: 8, itemGap: 7, selectedMode: false, itemStyle: { opacity: 0 }, textStyle: { color: t.ink }, pageTextStyle: { color: t.muted } },
    tooltip: { ...tooltipStyle(t), trigger: "axis", axisPointer: { lineStyle: { color: t.muted } } },
    xAxis: acrossAxis(t, { type: "value", name: "training time (s)", min: 0, max: finish, splitLine: { show: false }, axisLabel: { formatter: (x) => number(x, 3), showMaxLabel: false } }),
    yAxis: valueAxis(t, { type: "log", min: LOWEST, max: 1, name: "relative suboptimality", axisLabel: { formatter: percent, showMinLabel: false }, splitLine: { show: false } }),
    series: contest.entries.map((entry, k) => ({
      name: entry.label,
      type: "line",
      showSymbol: false,
      clip: true,
      data: raceCurve(medianRun(entry)),
      tooltip: { valueFormatter: (y, point) => percent(y) + phaseNote(racePoints(medianRun(entry))[point]?.phase) },
      lineStyle: { width: contest.first.includes(entry.label) ? 3.5 : 1.75, type: DASHES[contest.entries.slice(0, k).filter((other) => series[other.series].mode === series[entry.series].mode).length % DASHES.length], color: colour(entry.series) },
      itemStyle: { color: colour(entry.series) },
      markPoint: entry.seconds === undefined ? undefined : { symbol: "circle", symbolSize: 8, label: { show: false }, data: [{ coord: [entry.seconds, left(verdict.level.objective)] }] },
      markLine: k > 0 ? undefined : {
        silent: true,
        symbol: "none",
        precision: -1,
        animation: false,
        lineStyle: { color: t.muted, type: [3, 4], width: 1 },
        label: { show: false },
        data: levels.map((level) => ({ yAxis: left(level.objective) })),
      },
    })).concat(longerRuns(contest), contest.entries.flatMap((entry) => phaseHighlights(entry.series, medianRun(entry), "seconds", raceCurve(medianRun(entry))))),
  };
}

const raceTable = (contest) => ({
  columns: ["run", "seconds", "left"],
  rows: contest.entries.flatMap((entry) => medianRun(entry).trace.map((point) => [entry.label, point.seconds, left(point.objective)])),
});

function drawRaces() {
  verdict.contests.forEach((contest, k) => chart("race" + k, byId("race"), {
    title: contest.title,
    conditions: "",
    note: "(F − F*)/(F₀ − F*), where F* is " + (way.isKnown ? "the optimum." : "the lowest objective of any run.") + (severalSeeds ? " Curves show the median run, and faint ones another run." : ""),
    option: (width) => raceOption(contest, width),
    phases: racePhases(contest),
    table: () => raceTable(contest),
  }));
}

/** A row for each mode, a column for each kind of workers. */
function drawScores() {
  if (verdict.contests.length === 0) {
    byId("scores").hidden = true;
    return;
  }
  const metric = runs.flatMap((run) => Object.keys(run.finalTestMetrics || {}))[0];
  const rows = new Map();
  for (const contest of verdict.contests) {
    for (const entry of contest.entries) rows.set(entry.label, { ...rows.get(entry.label), [contest.title]: entry });
  }
  const columns = [
    ...verdict.contests.map((contest) => ({ title: contest.title, of: (row) => row[contest.title]?.result, detail: (row) => row[contest.title]?.spread, best: (label) => contest.first.includes(label) })),
    ...(metric ? [{ title: "Test " + metric, of: (row) => {
      const x = series[Object.values(row)[0].series].runs.map((run) => run.finalTestMetrics?.[metric]).find((value) => value !== undefined);
      return x === undefined ? undefined : number(x, 3);
    } }] : []),
  ];
  const table = element("table", {},
    element("caption", {}, "Time until a mode " + verdict.level.words),
    element("thead", {}, element("tr", {}, element("th", { scope: "col" }, "Mode"), ...columns.map((column) => element("th", { scope: "col" }, column.title)))),
    element("tbody", {}, ...[...rows].map(([label, row]) => element("tr", {}, element("th", { scope: "row" }, name(Object.values(row)[0].series)),
      ...columns.map((column) => element("td", { "data-label": column.title, class: column.best?.(label) ? "best" : "" }, column.of(row) ?? "–",
        ...(column.detail?.(row) ? [element("small", {}, column.detail(row))] : [])))))));
  byId("scores").append(table);
}

function drawBreakdown() {
  if (!verdict.breakdown) return;
  const { caption, columns, rows } = verdict.breakdown;
  byId("breakdown").hidden = false;
  byId("breakdown").append(element("table", {},
    element("caption", {}, caption),
    element("thead", {}, element("tr", {}, ...columns.map((title) => element("th", { scope: "col" }, title || "Mode")))),
    element("tbody", {}, ...rows.map(([label, ...cells]) => element("tr", {},
      element("th", { scope: "row" }, ...prose(label)), ...cells.map((cell) => element("td", {}, cell)))))));
}

function drawNextSteps() {
  for (const { title, text } of verdict.commands) {
    byId("next").append(element("h2", {}, title), element("pre", { class: "card", tabindex: "0" }, text));
  }
}
