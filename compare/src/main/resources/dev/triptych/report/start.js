// Draws everything once, and again when the page's looks or size change.

drawVerdict();
drawFits();
drawRaces();
drawTable("scores", verdict.table);
drawBreakdown();
drawNextSteps();
drawPlans();
drawConvergence();
drawTimelines();
drawWaiting();
drawBehaviour();
drawSettings();
drawFacts();
drawCommand();

const fit = () => {
  for (const each of Object.values(charts)) each.resize();
  redrawAll();
};
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redrawAll);
const folds = ["why", "train", "stragglers", "plans", "more"].map(byId);
for (const fold of folds) fold.addEventListener("toggle", fit);
matchMedia("print").addEventListener("change", fit);
addEventListener("beforeprint", () => {
  for (const fold of folds) fold.open = true;
  fit();
});
addEventListener("afterprint", fit);

window.triptych = { charts, data: file, labels, groups, verdict, readout, timelineOf, waitingShareOf };
