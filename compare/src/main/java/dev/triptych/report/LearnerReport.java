package dev.triptych.report;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.history.Version;
import dev.triptych.ml.history.Version.LearnedBatch;
import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The loss histories of incremental learners, side by side. */
public final class LearnerReport {
  /** A learner's latest version, and its batches in the order in which they were learned. */
  public record Learner(String label, Version latest, List<LearnedBatch> history) {}

  /** A learner as the page knows it. IDs are text, because JavaScript would round large ones. */
  private record Shown(
      String estimator,
      String mode,
      @Nullable Double halfLife,
      long rows,
      @Nullable String meanLoss,
      boolean isBest,
      List<String> ids,
      List<@Nullable Double> loss,
      List<Double> seconds,
      List<Decision> plan) {}

  /** The losses whose name cannot follow the word "mean". */
  private static final Map<String, String> MEANS =
      Map.of(
          "mean squared error",
          "mean squared error",
          "half the Poisson deviance",
          "mean Poisson loss");

  private final List<Learner> learners;
  private final String lossName;

  /** By ID, the batches that every learner scored. */
  private final Map<Long, List<LearnedBatch>> shared = new HashMap<>();

  /** The shared IDs under which the learners got different rows. */
  private final List<Long> differing;

  /** Takes at least one learner, and refuses losses of different kinds. */
  public LearnerReport(List<Learner> learners) {
    this.learners = learners;
    lossName = learners.get(0).latest().lossName();
    for (Learner learner : learners) {
      require(
          learner.latest().lossName().equals(lossName),
          "report: %s measures %s, but %s measures %s; report them separately",
          learners.get(0).label(),
          lossName,
          learner.label(),
          learner.latest().lossName());
      for (LearnedBatch batch : learner.history()) {
        if (batch.loss() != null) {
          shared.computeIfAbsent(batch.id(), id -> new ArrayList<>()).add(batch);
        }
      }
    }
    shared.values().removeIf(batches -> batches.size() < learners.size());
    differing =
        shared.values().stream()
            .filter(same -> same.stream().map(LearnedBatch::checksum).distinct().count() > 1)
            .map(same -> same.get(0).id())
            .sorted()
            .toList();
  }

  /** Returns one sentence that names the best learner, or says why there is none. */
  public String headline() {
    if (shared.isEmpty()) {
      return learners.size() == 1
          ? learners.get(0).label() + " has not scored a batch yet."
          : "No ranking: the learners share no scored batch.";
    } else if (!differing.isEmpty()) {
      return "No ranking: the learners got different rows in batch %s%s."
          .formatted(
              differing.get(0),
              differing.size() > 1 ? " and " + (differing.size() - 1) + " more" : "");
    }
    List<Learner> best = best();
    String claim =
        learners.size() == 1
            ? ", the only learner, has a %s of %s over %d %s."
            : (best.size() == 1 ? " has" : " tie for") + " the lowest %s: %s over %d shared %s.";
    return Words.and(best.stream().map(Learner::label).toList())
        + claim.formatted(
            MEANS.getOrDefault(lossName, "mean " + lossName),
            shownLoss(best.get(0)),
            shared.size(),
            shared.size() == 1 ? "batch" : "batches");
  }

  /** Returns the learners whose mean loss is the lowest in the digits that are shown. */
  private List<Learner> best() {
    String lowest =
        shownLoss(learners.stream().min(Comparator.comparingDouble(this::meanLoss)).orElseThrow());
    return learners.stream().filter(each -> shownLoss(each).equals(lowest)).toList();
  }

  private double meanLoss(Learner learner) {
    double sum = 0;
    long rows = 0;
    for (LearnedBatch batch : learner.history()) {
      if (batch.loss() != null && shared.containsKey(batch.id())) {
        sum += batch.loss() * (double) batch.rows();
        rows += batch.rows();
      }
    }
    return sum / (double) rows;
  }

  private String shownLoss(Learner learner) {
    double mean = meanLoss(learner);
    return Double.isFinite(mean) ? Words.objective(mean) : String.valueOf(mean);
  }

  /** Writes {@code history.csv} and {@code report.html} into an existing folder. */
  public void write(Path folder) throws IOException {
    StringBuilder csv = new StringBuilder("learner,batchId,rows,newFeatures,loss,seconds\n");
    for (Learner learner : learners) {
      String label = CsvCells.format(learner.label());
      for (LearnedBatch b : learner.history()) {
        String loss = Objects.toString(b.loss(), "");
        csv.append(
            "%s,%s,%s,%s,%s,%s\n"
                .formatted(label, b.id(), b.rows(), b.newFeatures(), loss, b.seconds()));
      }
    }
    ReportFiles.writeWhole(folder.resolve("history.csv"), csv.toString());
    ReportFiles.writeWhole(
        folder.resolve(ReportFiles.REPORT_HTML),
        ReportHtml.page("history.html", "words page chart history", ReportHtml.json(data())));
  }

  /** Each learner is a series of one run, as {@code page.js} expects them. */
  private ObjectNode data() {
    boolean isRanked = learners.size() > 1 && !shared.isEmpty() && differing.isEmpty();
    List<Learner> best = isRanked ? best() : List.of();
    ObjectNode data = RunsJson.MAPPER.createObjectNode();
    data.putObject("file")
        .putPOJO("runs", learners.stream().map(each -> shown(each, best.contains(each))).toList());
    data.putObject("verdict")
        .put("headline", headline())
        .put("conditions", "")
        .put("lossName", lossName);
    for (int i = 0; i < learners.size(); i++) {
      data.withArray("labels").add(learners.get(i).label());
      data.withArray("groups").addPOJO(new ReportHtml.Group(List.of(i), i, null));
    }
    return data;
  }

  private Shown shown(Learner learner, boolean isBest) {
    Version latest = learner.latest();
    List<LearnedBatch> history = learner.history();
    return new Shown(
        latest.estimator().substring(latest.estimator().lastIndexOf('.') + 1),
        latest.params().getOrDefault("mode", "sync").replace("\"", ""),
        latest.halfLife(),
        history.stream().mapToLong(LearnedBatch::rows).sum(),
        shared.isEmpty() ? null : shownLoss(learner),
        isBest,
        history.stream().map(batch -> Long.toString(batch.id())).toList(),
        history.stream().<@Nullable Double>map(LearnedBatch::loss).toList(),
        history.stream().map(LearnedBatch::seconds).toList(),
        latest.plan().stream()
            .map(
                line ->
                    new Decision(
                        line.topic(),
                        UrlPasswords.hidden(line.value()),
                        UrlPasswords.hidden(line.reason())))
            .toList());
  }
}
