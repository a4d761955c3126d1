// The data inside the page, elements, and how each series of runs looks. A series is what differs
// in nothing but the seed: one run, or several.

// A seed with more digits than a JavaScript number keeps its text.
const page = JSON.parse(document.getElementById("report-data").textContent, (key, value, context) => (key === "seed" && Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source ?? value : value));
const { file, labels, groups, verdict } = page;
const runs = file.runs;
const problem = file.problem;
const byId = (id) => document.getElementById(id);

/** Series by series its runs, and the one that stands for them: the median in time. */
const series = groups.map((group, i) => ({
  label: labels[i],
  runs: group.runs.map((r) => runs[r]),
  run: runs[group.median],
  mode: runs[group.median].mode,
}));
const everySeries = series.map((_, i) => i);
/** Curves on one chart share their objective and rows. Whole fits have their own chart, and give way to the other runs. */
const fitOf = (i) => verdict.recommendation?.entries.find((entry) => entry.series === i);
const isComparable = (i) => !fitOf(i) || (fitOf(i).rows === 0 && everySeries.every(fitOf));
const severalSeeds = series.some((each) => each.runs.length > 1);

function element(tag, properties = {}, ...children) {
  const node = document.createElement(tag);
  for (const [key, content] of Object.entries(properties)) {
    if (key === "class") node.className = content;
    else if (content !== undefined) node.setAttribute(key, content);
  }
  node.append(...children);
  return node;
}

/** Radio buttons in one row; choosing one draws all charts anew. */
function segments(id, choices, chosen, choose) {
  byId(id).hidden = choices.length < 2;
  for (const choice of choices) {
    const radio = element("input", { type: "radio", name: id, value: choice.key });
    radio.checked = choice === chosen;
    radio.addEventListener("change", () => {
      choose(choice);
      redrawAll();
    });
    byId(id).append(element("label", {}, radio, element("span", {}, choice.title)));
  }
}

/** The name of a series' colour: that of its mode, unless an earlier entry of its contest has that. */
function hue(i) {
  const entries = verdict.contests?.find((contest) => contest.entries.some((entry) => entry.series === i))?.entries ?? [];
  const rivals = entries.filter((entry, k) => entries.slice(0, k).some((other) => series[other.series].mode === series[entry.series].mode));
  const rank = rivals.findIndex((entry) => entry.series === i);
  return rank >= 0 ? SPARE_HUES[rank % SPARE_HUES.length] : SYMBOLS[series[i].mode] ? series[i].mode : "other";
}

const name = (i) => element("span", { class: "name", "data-mode": hue(i) }, labels[i]);

/** Text in which the names of series stand out. */
function prose(text) {
  text = typeset(text);
  const names = [...labels].sort((a, b) => b.length - a.length);
  const pattern = new RegExp("(?<![\\w-])(" + names.map((n) => n.replace(/[^\w\s]/g, "\\$&")).join("|") + ")(?![\\w-])");
  return text.split(pattern).map((part, i) => (i % 2 ? name(labels.indexOf(part)) : part));
}

/** A command whose lines do not break inside a flag. */
const flagged = (text) => text.split(/(--[\w-]+)/).map((part, i) => (i % 2 ? element("span", { class: "flag" }, part) : part));

const SYMBOLS = { sync: "circle", async: "triangle", gossip: "diamond", mllib: "rect" };
const SPARE_HUES = ["other", "amber", "sky"];
const DASHES = ["solid", [8, 4], [2, 3], [10, 3, 2, 3]];
const css = (property) => getComputedStyle(document.documentElement).getPropertyValue("--" + property).trim();
const symbol = (i) => SYMBOLS[series[i].mode] || "pin";
const colour = (i) => css(hue(i));
const nth = series.map((each, i) => series.slice(0, i).filter((other) => other.mode === each.mode).length);
const dash = (i) => (series[i].mode === "mllib" ? [5, 4] : DASHES[nth[i] % DASHES.length]);
const theme = () => ({ ink: css("ink"), muted: css("muted"), line: css("line"), grid: css("grid"), card: css("card"), page: css("page") });

/** Positions of series, grouped by equal values of a property of their runs. */
function groupedBy(indices, property) {
  const same = new Map();
  for (const i of indices) {
    const key = JSON.stringify(series[i].run[property]);
    same.set(key, [...(same.get(key) || []), i]);
  }
  return [...same.values()];
}

const median = (values) => {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  return sorted.length % 2 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
};
