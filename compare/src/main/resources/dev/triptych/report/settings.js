// Settings, data, versions, and the command that repeats the runs.

function drawSettings() {
  // How bytes were counted is in runs.json.
  const keys = [...new Set(series.flatMap((each) => Object.keys(each.run.settings)))].filter((key) => key !== "bytes");
  const values = (i, key) => {
    const all = [...new Set(series[i].runs.map((run) => run.settings[key]).filter((v) => v !== undefined))];
    return all.length === 0 ? undefined : all.join(", ");
  };
  const rows = [["algorithm", series.map((each) => each.run.algorithm)], ...keys.map((key) => [key, everySeries.map((i) => values(i, key))])];
  if (!keys.includes("seed")) rows.push(["seed", series.map((each) => each.runs.map((run) => run.seed).join(", "))]);
  if (runs.some((run) => run.source)) rows.push(["source", series.map((each) => each.run.source)]);
  const table = element("table", {}, element("thead", {}, element("tr", {},
    element("th", { scope: "col" }, "Setting"), ...everySeries.map((i) => element("th", { scope: "col" }, name(i))))));
  const body = element("tbody");
  const common = [];
  for (const [key, words] of rows) {
    const shared = words.filter((v) => v !== undefined);
    const differs = key !== "algorithm" && shared.length > 1 && new Set(shared).size > 1;
    if (!differs && series.length > 1 && key !== "algorithm") {
      common.push(key + " " + shared[0]);
      continue;
    }
    body.append(element("tr", {}, element("th", { scope: "row" }, key),
      ...words.map((v) => element("td", { class: v === undefined ? "none" : "" }, v === undefined ? "–" : v))));
  }
  table.append(body);
  byId("settings").append(table);
  byId("settings-note").textContent = common.length > 0 ? "The table shows settings that differ. The same in all runs that have them: " + common.join(", ") + "." : "";
}

/** Series with the same plan share a card. */
function drawPlans() {
  const cards = groupedBy(everySeries.filter((i) => series[i].run.plan), "plan");
  for (const indices of cards) {
    const lines = series[indices[0]].run.plan.flatMap(({ topic, value, reason }) => [element("dt", {}, topic), element("dd", {}, value, reason ? element("small", {}, reason) : "")]);
    byId("plan-cards").append(element("div", { class: "chart" }, element("h3", {}, ...indices.flatMap((i) => [" · ", name(i)]).slice(1)), element("dl", {}, ...lines)));
  }
  byId("plans").hidden = cards.length === 0;
  byId("plans").open = series.length === 1;
  byId("plans-title").textContent = cards.length === 1 ? "Training plan" : "Training plans";
}

function facts(id, entries) {
  for (const [term, description] of entries) {
    if (description !== undefined) byId(id).append(element("dt", {}, term), element("dd", {}, String(description)));
  }
}

/** A plan names a penalty only if it replaces the problem's λ. */
function hasWeightDecay() {
  return runs.every((run) => run.algorithm === "als" || (run.plan || []).some(({ topic }) => topic === "Penalty"));
}

/** An estimator's params describe its model, and its regParam need not be in the units of λ. */
function isOfEstimator() {
  return file.data.details?.estimator !== undefined;
}

function drawFacts() {
  const { rows, features, nonzeros } = file.data;
  facts("data-facts", [
    ["Data", file.data.name],
    ["Training examples", count(rows)],
    ["Features", count(features)],
    // Each rating counts as a row, so ratings have no density here.
    ["Stored values", count(nonzeros) + (nonzeros === rows ? "" : " (" + percent(nonzeros / rows / features) + ")")],
    ["Test examples", file.data.testRows === undefined ? undefined : count(file.data.testRows)],
    ...Object.entries(file.data.details || {}),
    ["Problem", problem.name],
    ["λ", isOfEstimator() ? undefined : hasWeightDecay() ? "none; the plan uses weight decay" : number(problem.lambda)],
    ["Intercept", isOfEstimator() ? undefined : problem.intercept ? "yes, not penalized" : "no"],
    ["Target F", problem.target],
    ["Optimum F*", problem.optimum],
  ]);
  const versions = new Map();
  for (const run of runs) {
    for (const [key, text] of Object.entries(run.versions)) versions.set(key, (versions.get(key) || new Set()).add(text));
  }
  const environment = file.environment || {};
  facts("versions", [
    ...[...versions].map(([key, texts]) => [key, [...texts].join(", ")]),
    ["Spark master", versions.has("master") ? undefined : environment.master],
    ["Cores", environment.cores],
  ]);
}

function drawCommand() {
  if (!file.command) return;
  byId("command-section").hidden = false;
  byId("command").replaceChildren(...flagged(file.command));
  byId("copy-command").addEventListener("click", async (event) => {
    const button = event.currentTarget;
    try {
      await navigator.clipboard.writeText(file.command);
      button.textContent = "Copied";
    } catch {
      getSelection().selectAllChildren(byId("command"));
    }
  });
}
