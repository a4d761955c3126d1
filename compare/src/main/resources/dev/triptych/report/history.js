// The page of incremental learners: each series is one learner.

const batches = (n) => count(n) + (n === 1 ? " batch" : " batches");
const ascends = (ids) => ids.every((id, k) => k === 0 || BigInt(ids[k - 1]) < BigInt(id));
const batchIds = [...new Set(runs.flatMap((run) => run.ids))];
if (runs.every((run) => ascends(run.ids))) batchIds.sort((a, b) => (BigInt(a) < BigInt(b) ? -1 : 1));

/** Learners often share a mode, so their position decides how they look. */
const looks = (i) => ({
  color: css(["sync", "async", "gossip", "other", "mllib"][i % 5]),
  symbol: Object.values(SYMBOLS)[i % 4],
  lineStyle: { width: batchIds.length > 200 ? 1 : 2, type: batchIds.length > 200 && i < 5 ? "solid" : DASHES[i % 4] },
});

function drawByBatch(key, title, note, words, height) {
  const lines = runs.map((run) => {
    const values = new Map(run.ids.map((id, k) => [id, run[key][k]]));
    return batchIds.map((id) => (Number.isFinite(values.get(id)) ? values.get(id) : null));
  });
  const option = () => {
    const t = theme();
    return {
      animation: false,
      grid: { ...plainGrid, top: 14, bottom: 56 },
      legend: { type: "scroll", bottom: 0, textStyle: { color: t.ink }, pageTextStyle: { color: t.muted } },
      tooltip: { ...tooltipStyle(t), trigger: "axis", valueFormatter: (y) => (Number.isFinite(y) ? words(y) : "–") },
      xAxis: acrossAxis(t, { type: "category", name: "batch", data: batchIds }),
      yAxis: valueAxis(t, { scale: key === "loss", axisLabel: { formatter: (y) => number(y) } }),
      series: lines.map((data, i) => ({ ...looks(i), name: labels[i], type: "line", data, connectNulls: true, symbolSize: 7, showAllSymbol: true, showSymbol: runs[i].ids.length <= 60 })),
    };
  };
  const table = () => ({ columns: ["batchId", ...labels.map((label) => key + " of " + label)], rows: batchIds.map((id, k) => [id, ...lines.map((line) => line[k])]) });
  chart(key, byId("histories"), { title, note, option, table, height: () => height });
}

byId("headline").textContent = verdict.headline;
byId("facts").textContent = "Incremental training · " + batches(batchIds.length);
drawByBatch("loss", verdict.lossName[0].toUpperCase() + verdict.lossName.slice(1) + " by batch", "Each batch is scored before it is learned; the first has no score.", number, 360);
drawByBatch("seconds", "Seconds by batch", "Reading and training, without saving.", seconds, 360);

const columns = {
  Estimator: (run) => run.estimator,
  Mode: (run) => run.mode,
  "Half-life": (run) => (run.halfLife ? batches(run.halfLife) : "none"),
  Batches: (run) => count(run.ids.length),
  Rows: (run) => count(run.rows),
  "Mean loss": (run) => run.meanLoss ?? "–",
  "Median time": (run) => seconds(median(run.seconds)),
};
byId("columns").append(...["Learner", ...Object.keys(columns)].map((title) => element("th", { scope: "col" }, title)));
runs.forEach((run, i) => {
  const cells = Object.entries(columns).map(([title, text]) => element("td", { "data-label": title, class: run.isBest && title === "Mean loss" ? "best" : "" }, text(run)));
  byId("learners").append(element("tr", {}, element("th", { scope: "row" }, element("b", {}, labels[i])), ...cells));
  const plan = run.plan.flatMap(({ topic, value, reason }) => [element("dt", {}, topic), element("dd", {}, value, reason ? element("small", {}, reason) : "")]);
  byId("plan-cards").append(element("div", { class: "chart" }, element("h3", {}, labels[i]), element("dl", {}, ...plan)));
});

matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redrawAll);
addEventListener("beforeprint", () => (byId("plans").open = true));
