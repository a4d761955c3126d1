// The first screen: which mode to use, a table, and the reasons below it. All words
// and numbers are those of the verdict.

function drawVerdict() {
  const data = file.data.name || "your data";
  const items = problem.name === "ALS" ? file.data.features : file.data.details?.items;
  const width = items ? count(Number(items)) + " items" : count(file.data.features) + " features";
  document.title = problem.name + " on " + data + " · Triptych";
  const rows = (file.fits?.sampleShare ? "a sample of " : "") + count(file.data.rows) + " rows";
  const penalty = isOfEstimator() ? "" : hasWeightDecay() ? "weight decay" : "λ = " + number(problem.lambda);
  byId("facts").textContent = [data, rows, width, problem.name, penalty, verdict.recommendation ? file.environment?.master : verdict.hardware].filter(Boolean).join("  ·  ");
  byId("headline").append(...prose(verdict.headline));
  byId("finding").append(...prose(verdict.finding?.text ?? ""));
  byId("reason").append(...verdict.answers.filter(Boolean).map((text) => element("p", { class: "reason" }, ...prose(text))));
  byId("precision").append(...prose(verdict.precision));
  byId("precision").hidden = verdict.precision === "";
  byId("notes").append(...verdict.notes.map((text) => element("li", {}, ...prose(text))));
  if (page.pointsPerRun !== undefined) {
    byId("thinned").textContent = "To keep this page small it holds at most " + count(page.pointsPerRun) + " points of each trace and spans of each worker; runs.json has them all.";
  }
}

/** A row for each question and mode. */
function drawTable(id, table) {
  byId(id).hidden = !table;
  if (!table) return;
  const { caption, columns, rows } = table;
  const questions = [...new Set(rows.map((row) => row.question))];
  const line = (row) => element("tr", {},
    element("th", { scope: "row" }, element("span", { class: "name", "data-mode": hue(row.series) }, row.label)),
    ...row.cells.map((cell, c) => element("td", { "data-label": columns[c], class: cell.best ? "best" : "", title: cell.detail || undefined }, typeset(cell.text))));
  const heading = (question) => element("tr", { class: "question" }, element("th", { scope: "rowgroup", colspan: columns.length + 1 }, question));
  byId(id).append(element("table", {},
    element("caption", {}, caption),
    element("thead", {}, element("tr", {}, ...["Mode", ...columns].map((title) => element("th", { scope: "col" }, title)))),
    ...questions.map((question) => element("tbody", {}, ...(question ? [heading(question)] : []), ...rows.filter((row) => row.question === question).map(line)))));
  const ranges = rows.flatMap((row) => row.cells.map((cell, c) => [row, cell, c]).filter(([, cell]) => cell.detail));
  byId("ranges").append(...ranges.map(([row, cell, c]) => element("li", {}, typeset([row.question, row.label, columns[c].toLowerCase()].filter(Boolean).join(", ") + ": " + cell.detail))));
}

function drawBreakdown() {
  if (!verdict.breakdown) return;
  const { caption, columns, rows } = verdict.breakdown;
  byId("breakdown").hidden = false;
  byId("breakdown").append(element("table", {},
    element("caption", {}, caption),
    element("thead", {}, element("tr", {}, ...["Mode", ...columns].map((title) => element("th", { scope: "col" }, title)))),
    element("tbody", {}, ...rows.map(({ label, cells }) => element("tr", {},
      element("th", { scope: "row" }, ...prose(label)), ...cells.map((cell) => element("td", {}, cell.text)))))));
}

function drawNextSteps() {
  byId("train").hidden = verdict.commands.length === 0;
  for (const { title, text } of verdict.commands) {
    byId("next").append(element("h2", {}, title), element("pre", { class: "card", tabindex: "0" }, ...flagged(text)));
  }
}
