package dev.triptych.ml.tuning;

import java.time.Duration;
import java.util.Locale;
import org.apache.spark.SparkContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows the progress of a search in the log and in job descriptions, and on the console if Spark
 * shows its progress bar there. Thread-safe.
 */
final class Progress {
  private static final Logger LOG = LoggerFactory.getLogger(Progress.class);
  private static final Duration CONSOLE_INTERVAL = Duration.ofSeconds(10);

  private final String uid;
  private final SparkContext spark;
  private final int numFolds;
  private final int numCandidates;
  private final boolean usesConsole;
  private final long startNanos = System.nanoTime();
  private long printedNanos = startNanos;
  private int numFitted;

  Progress(String uid, SparkContext spark, int numFolds, int numCandidates) {
    this.uid = uid;
    this.spark = spark;
    this.numFolds = numFolds;
    this.numCandidates = numCandidates;
    this.usesConsole = spark.conf().getBoolean("spark.ui.showConsoleProgress", false);
  }

  /** Runs a fit on a thread whose job description may be changed. */
  void during(int fold, int candidate, Runnable fit) {
    spark.setJobDescription(
        format(
            "%s: fold %d of %d, candidate %d of %d",
            uid, fold + 1, numFolds, candidate + 1, numCandidates));
    fit.run();
    fitEnded();
  }

  private synchronized void fitEnded() {
    numFitted++;
    if (numFitted % numCandidates != 0) { // The end of a fold has its own line.
      boolean isDue = System.nanoTime() - printedNanos >= CONSOLE_INTERVAL.toNanos();
      show(fitCount(), isDue);
    }
  }

  synchronized void foldEnded(int fold, double bestMetric) {
    show(format("%s; best metric of fold %d: %.6g", fitCount(), fold + 1, bestMetric), true);
  }

  synchronized void chose(int candidate, double metric) {
    show(
        format(
            "fitting candidate %d of %d (metric %.6g) on all rows",
            candidate + 1, numCandidates, metric),
        true);
  }

  private String fitCount() {
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    return format("%d of %d fits in %d s", numFitted, numFolds * numCandidates, seconds);
  }

  private void show(String message, boolean isPrinted) {
    LOG.info("{}: {}", uid, message);
    if (usesConsole && isPrinted) {
      // Overwrites Spark's progress bar, which is 80 characters wide by default.
      System.err.println(format("\r%-80s", uid + ": " + message));
      printedNanos = System.nanoTime();
    }
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static String format(String template, Object... arguments) {
    return String.format(Locale.ROOT, template, arguments);
  }
}
