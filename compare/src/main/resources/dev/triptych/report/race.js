// The large charts of the first screen: one for each contest, with the run behind each median.

const { way, level: ranking } = verdict;
/** Whole fits have their own charts. */
const races = verdict.contests.filter((contest) => !verdict.recommendation || contest.question === "same-optimizer");
/** The share of the way from the start to the optimum that is left. */
const left = (objective) => (objective - way.end) / (way.start - way.end);

/** A diverging run must not flatten the other curves. */
const MAX_OVERSHOOT = 10;

const RACE_AXES = [
  { key: "seconds", title: "Time", name: "training time (s)", of: (entry) => entry.seconds },
  { key: "epochs", title: "Passes", name: "passes over the data", of: (entry) => entry.passes },
  { key: "updates", title: "Updates", name: "updates", of: (entry) => entry.updates },
];
const TRAFFIC = { key: "bytes", title: "Traffic", name: "bytes sent", of: (entry) => entry.bytes, label: bytes };

const RACE_QUANTITIES = [
  { key: "objective", title: "Objective", name: way?.isKnown ? "relative suboptimality" : "suboptimality relative to the best run", of: left, words: (y) => number(100 * y, 3) + "%" },
  { key: "validationLoss", title: "Held-out loss", name: "held-out loss", of: (y) => y, words: (y) => number(y, 4) },
  { key: "validationMetric", title: "Held-out " + heldOutName, name: "held-out " + heldOutName, of: (y) => y, words: (y) => number(y, 4) },
].filter(({ key }) => (key === "objective" ? way !== undefined : validated));

let raceAxis = RACE_AXES[0];
let raceQuantity = RACE_QUANTITIES.find(({ key }) => key === ranking?.quantity);

const isRanked = () => raceQuantity.key === ranking.quantity;
const isObjective = () => raceQuantity.key === "objective";

/** Returning to the best weights takes no time, and is no part of a curve. */
const racePoints = (entry) => runs[entry.run].trace.filter((point) => point[raceQuantity.key] !== undefined
  && point.phase !== "best-weights" && (!isObjective() || left(point.objective) > 0));

/** Where an entry reached the level: between two points, or at the first one after the start. */
function raceMark(entry, across) {
  const x = across.of(entry);
  if (x === undefined || !isRanked()) return undefined;
  const point = racePoints(entry).find((each) => each[across.key] === x);
  const y = raceQuantity.of(point ? point[raceQuantity.key] : ranking.value);
  return isObjective() && y <= 0 ? undefined : { value: [x, y], isMeasured: point !== undefined };
}

/** The measured points. The mark is a vertex too, because a logarithmic axis bends the line. */
function raceCurve(entry, across) {
  const points = racePoints(entry).map((point) => ({ value: [point[across.key], raceQuantity.of(point[raceQuantity.key])], phase: point.phase }));
  const mark = raceMark(entry, across);
  if (mark && !mark.isMeasured) {
    const next = points.findIndex(({ value }) => value[0] > mark.value[0]);
    points.splice(next < 0 ? points.length : next, 0, { value: mark.value, symbol: "none", phase: points[next]?.phase });
  }
  return points;
}

/** Charts side by side share their axes. */
const alike = (contest) => races.filter((other) => !hasQuestions() || other.workers === contest.workers).flatMap((other) => other.entries);
const hasQuestions = () => races.some((contest) => contest.question !== races[0].question);

/** The point at which a very stale gradient had just arrived, if a chart of these entries has one. */
const arrivals = (entries) => (verdict.finding?.arrival && entries.includes(verdict.contests[verdict.finding.contest].entries[0]) ? [verdict.finding.arrival] : []);

const arrivalLines = (contest, across) => arrivals(contest.entries).map((point) => ({
  xAxis: point[across.key],
  label: { show: true, position: "end", color: theme().ink, formatter: "stale gradient arrives" },
}));

function raceEnd(entries, across) {
  const reached = Math.max(0, ...entries.map((entry) => across.of(entry) ?? 0), ...arrivals(entries).map((point) => 1.3 * point[across.key]));
  return reached > 0 ? 1.15 * reached : Math.max(...entries.flatMap((entry) => runs[entry.run].trace.map((point) => point[across.key])));
}

/** Held-out curves differ only near their best, so the axis leaves out the steep beginning. It shows some of each curve. */
function heldOutRange(entries, across) {
  const end = raceEnd(entries, across);
  const curves = entries.map((entry) => racePoints(entry).filter((point) => point[across.key] <= end).map((point) => point[raceQuantity.key])).filter((ys) => ys.length > 0);
  if (curves.length === 0) return {};
  const isRising = raceQuantity.key === "validationMetric" && ["AUC", "accuracy"].includes(heldOutName);
  const [best, worst] = isRising ? [Math.max, Math.min] : [Math.min, Math.max];
  const bests = curves.map((ys) => best(...ys)).concat(isRanked() ? [ranking.value] : []);
  const top = best(...bests);
  const span = worst(0.25 * (worst(...curves.map(([y]) => y)) - top), 1.5 * (worst(...bests) - top));
  const ends = [top - 0.05 * span, top + span];
  return span === 0 ? { scale: true } : { min: Math.min(...ends), max: Math.max(...ends) };
}

function raceYAxis(contest, across) {
  const axisLabel = { formatter: raceQuantity.words, showMinLabel: false, showMaxLabel: false };
  const lowest = isObjective() && isRanked() && left(ranking.value) > 0 ? Math.min(0.02, left(ranking.value) / 5) : 3e-4;
  // A stale gradient's harm shows only beside the values before it.
  const before = arrivals(contest.entries).flatMap((mark) => contest.entries.flatMap(racePoints).filter((point) => point.updates < 1.3 * mark.updates).map((point) => left(point.objective)));
  const marks = alike(contest).map((entry) => raceMark(entry, raceAxis)).filter(Boolean).map(({ value }) => value[1]).concat(before).map((y) => y / 1.5);
  // Long first steps overshoot, and the mean of nodes that disagree can stay far worse than the start.
  const peaks = alike(contest).flatMap((entry) => racePoints(entry).map((point) => Math.min(left(point.objective), entry.disagrees ? Infinity : MAX_OVERSHOOT)));
  return { name: raceQuantity.name, axisLabel, splitLine: { show: false }, ...(isObjective() ? { type: "log", min: Math.min(lowest, ...marks), max: 1.1 * Math.max(1, ...peaks) } : heldOutRange(alike(contest), across)) };
}

const racePhases = (contest) => extraPhases(contest.entries.map((entry) => runs[entry.run])).filter((phase) => phase !== "best-weights");
const lineName = (entry) => entry.label + ": " + entry.method;

function raceOption(contest, width, across) {
  const t = theme();
  // On the page the caption names the phases, since a phone has no room for them here.
  const names = contest.entries.map(lineName).concat(width === PICTURE_WIDTH ? phaseLegend(t, racePhases(contest)) : []);
  const legendRows = Math.min(names.length, Math.ceil((1.35 * names.reduce((sum, text) => sum + 34 + 6.5 * text.length, 0)) / Math.max(width, 200)));
  return {
    animation: false,
    grid: { ...plainGrid, bottom: 34 + 20 * legendRows },
    // Curves often end at the same point, where labels would overlap.
    legend: { data: names, bottom: 3, padding: [2, 0], itemWidth: 16, itemHeight: 8, itemGap: 8, selectedMode: false, textStyle: { color: t.ink } },
    tooltip: { ...tooltipStyle(t), trigger: "axis", axisPointer: { lineStyle: { color: t.muted } } },
    xAxis: acrossAxis(t, { type: "value", name: across.name, min: 0, max: raceEnd(alike(contest), across), splitLine: { show: false }, axisLabel: { formatter: across.label ?? ((x) => number(x, 3)), showMaxLabel: false } }),
    yAxis: valueAxis(t, { min: null, max: null, ...raceYAxis(contest, across) }),
    series: contest.entries.map((entry, k) => {
      const data = raceCurve(entry, across);
      const mark = raceMark(entry, across);
      const sameMode = contest.entries.slice(0, k).filter((other) => series[other.series].mode === series[entry.series].mode).length;
      return {
        name: lineName(entry),
        type: "line",
        symbol: symbol(entry.series),
        symbolSize: data.length > 60 ? 0 : 6,
        showAllSymbol: true,
        clip: true,
        data,
        tooltip: { valueFormatter: (y, point) => raceQuantity.words(y) + phaseNote(data[point]?.phase) },
        lineStyle: { width: contest.first.includes(entry.label) ? 3 : 1.75, type: DASHES[sameMode % DASHES.length], color: colour(entry.series) },
        itemStyle: { color: colour(entry.series) },
        markPoint: { symbol: "circle", symbolSize: 12, itemStyle: { color: t.card, borderColor: colour(entry.series), borderWidth: 2.5 }, label: { show: false }, data: mark ? [{ coord: mark.value }] : [] },
        markLine: { silent: true, symbol: "none", precision: -1, animation: false, lineStyle: { color: t.muted, type: [3, 4], width: 1 }, label: { show: false }, data: k > 0 ? [] : [...(isRanked() ? [{ yAxis: raceQuantity.of(ranking.value) }] : []), ...arrivalLines(contest, across)] },
      };
    }).concat(contest.entries.flatMap((entry) => phaseHighlights(entry.series, runs[entry.run], across.key, raceCurve(entry, across).map(({ value }) => value))
      .filter((line) => line.name !== phaseName("best-weights")))),
  };
}

const raceTable = (contest) => ({
  columns: ["run", "seconds", "left", "epochs", "validationLoss", "validationMetric", "updates", "bytes"],
  rows: contest.entries.flatMap((entry) => runs[entry.run].trace.map((point) => [entry.label, point.seconds, way && left(point.objective), point.epochs, point.validationLoss, point.validationMetric, point.updates, point.bytes])),
});

const QUESTIONS = {
  "best-effort": "Each mode with its own default plan.",
  "same-optimizer": "One optimizer, batch size and step size, so only the architecture differs.",
  both: "One optimizer, batch size and step size, so only the architecture differs.",
};

/** With two questions, the charts of other workers than the first are folded away. */
// oxlint-disable-next-line no-unused-vars -- start.js calls it
function drawRaces() {
  if (!raceQuantity) return;
  segments("race-quantity", RACE_QUANTITIES, raceQuantity, (choice) => (raceQuantity = choice));
  segments("race-axis", RACE_AXES, raceAxis, (choice) => (raceAxis = choice));
  const first = verdict.contests[verdict.finding?.contest];
  races.forEach((contest, k) => {
    const isFolded = hasQuestions() && contest.workers !== races[0].workers && contest !== first;
    if (isFolded) byId("stragglers").hidden = false;
    chart("race" + k, byId(isFolded ? "straggler-race" : "race"), {
      title: contest.title,
      conditions: "",
      note: QUESTIONS[contest.question] ?? "",
      option: (width) => raceOption(contest, width, raceAxis),
      phases: racePhases(contest),
      table: () => raceTable(contest),
    });
  });
  if (first) drawFinding(first);
}

/** Puts the race of the headline's finding first, beside the chart that explains it. */
function drawFinding(contest) {
  const across = [...RACE_AXES, TRAFFIC].find(({ key }) => key === verdict.finding.chart);
  const indices = contest.entries.map((entry) => entry.series).filter((i) => series[i].mode === "gossip");
  const { figure } = chart("finding", byId("race"), across
    ? { title: "The same runs, by " + across.name, note: "", option: (width) => raceOption(contest, width, across), table: () => raceTable(contest) }
    : { title: "Distance of the nodes from their mean", note: "", option: () => consensusOption(indices), table: () => consensusTable(indices) });
  byId("race").prepend(byId("chart-race" + races.indexOf(contest)), figure);
}
