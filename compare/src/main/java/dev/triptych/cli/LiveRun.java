package dev.triptych.cli;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.Progress;
import dev.triptych.experiment.TimeBudget;
import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.spark.ProgressListener.LiveStatus;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shows a run on the console while it goes on, and as HTML also when it is done. Thread-safe. */
final class LiveRun implements Progress.Step {
  private static final int WIDTH = 480;
  private static final int HEIGHT = 120;

  private final String title;
  private final ProgressDisplay display;
  private String phase = "";
  private String progress = "";
  private List<TracePoint> trace = new ArrayList<>();
  private @Nullable LiveStatus status;

  /** Begins a run with a title such as {@code async, seed 2}. */
  LiveRun(String title, TimeBudget budget) {
    this.title = title;
    this.display = ProgressDisplay.open(title);
    // A race has no planned number of epochs, so its line shows the budget.
    display.joinSeries(budget.isLimited() ? budget::secondsLeft : null);
  }

  @Override
  public synchronized void progressed(double done, double all) {
    display.progressed(done, all);
    progress = phase + ProgressDisplay.epoch(done, all);
  }

  @Override
  public synchronized void began(Phase current) {
    display.began(current);
    phase = current == Phase.MAIN ? "" : current.optionName().replace('-', ' ') + ", ";
  }

  @Override
  public synchronized void observed(LiveStatus now) {
    status = now;
  }

  @Override
  public synchronized void evaluated(TracePoint latest) {
    display.evaluated(latest);
    if (trace.isEmpty() || !trace.get(trace.size() - 1).equals(latest)) {
      trace.add(latest);
    }
  }

  @Override
  public void validated(double loss) {
    display.validated(loss);
  }

  @Override
  public Progress.Step inThisThread() {
    display.adopt();
    return this;
  }

  @Override
  public void close() {
    display.close();
  }

  @Override
  public synchronized void end(TrainingRun run) {
    String reason = run.stopReason().optionName().replace('-', ' ');
    progress = text("%s after %.2f s and %,d updates", reason, run.trainSeconds(), run.updates());
    trace = run.trace();
    StalenessHistogram staleness = run.staleness();
    if (staleness != null) {
      List<LiveStatus.Load> shards = status == null ? List.of() : status.shards();
      status = new LiveStatus(run.updates(), staleness.mean(), staleness.max(), shards);
    }
  }

  /** The run as it stands now, for the inside of a page. */
  synchronized String html() {
    StringBuilder html = new StringBuilder();
    html.append("<h4>").append(title.replace("&", "&amp;").replace("<", "&lt;")).append("</h4>");
    html.append("<table class=\"table table-bordered table-sm\"><tbody>");
    String row = "<tr><th>%s</th><td>%s</td></tr>";
    html.append(text(row, "Progress", progress));
    boolean evaluated = !trace.isEmpty();
    html.append(
        text(
            row,
            "Objective",
            evaluated
                ? text("%.6f", trace.get(trace.size() - 1).objective())
                : "not evaluated yet"));
    if (status != null) {
      String staleness = "mean %.2f, max %d, after %,d updates";
      html.append(
          text(
              row,
              "Staleness",
              text(staleness, status.meanStaleness(), status.maxStaleness(), status.updates())));
    }
    html.append("</tbody></table>");
    if (trace.size() > 1) {
      html.append(curve());
    }
    if (status != null && !status.shards().isEmpty()) {
      html.append(shards(status.shards()));
    }
    return html.toString();
  }

  private static String shards(List<LiveStatus.Load> shards) {
    StringBuilder rows = new StringBuilder();
    String row = "<tr><td>%d</td><td>%.2f</td><td>%.2f</td><td>%d</td></tr>";
    for (LiveStatus.Load shard : shards) {
      double received = shard.bytesReceived() / 1e6;
      rows.append(text(row, shard.shard(), received, shard.bytesSent() / 1e6, shard.waiting()));
    }
    return """
        <table class="table table-bordered table-sm"><thead><tr><th>Shard</th>
        <th>MB received</th><th>MB sent</th><th>Pulls waiting</th></tr></thead><tbody>%s</tbody></table>
        """
        .formatted(rows);
  }

  /** Objective over seconds. */
  private String curve() {
    List<TracePoint> finite =
        trace.stream().filter(point -> Double.isFinite(point.objective())).toList();
    DoubleSummaryStatistics range =
        finite.stream().mapToDouble(TracePoint::objective).summaryStatistics();
    double seconds = Math.max(1e-9, trace.get(trace.size() - 1).seconds());
    double height = Math.max(1e-12, range.getMax() - range.getMin());
    StringBuilder points = new StringBuilder();
    for (TracePoint point : finite) {
      double x = WIDTH * point.seconds() / seconds;
      double y = (HEIGHT - 4) * (range.getMax() - point.objective()) / height + 2;
      points.append(text("%.1f,%.1f ", x, y));
    }
    return text(
        """
        <svg role="img" aria-label="Objective over time" width="%d" height="%d">
        <polyline fill="none" stroke="#1f77b4" stroke-width="2" points="%s"/></svg>
        <p><small>Objective over %.3g s of training, between %.4g and %.4g.</small></p>
        """,
        WIDTH, HEIGHT, points, seconds, range.getMin(), range.getMax());
  }
}
