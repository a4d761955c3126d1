package dev.triptych.ml.training;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.ProgressListener;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.apache.spark.SparkContext;
import org.apache.spark.status.api.v1.StageData;
import org.apache.spark.ui.ConsoleProgressBar;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Shows how far a fit, a search or another long task is: as one updating line where somebody
 * watches, and otherwise as occasional log lines. Callers only store their state, and a timer
 * prints it. Of several open displays the oldest is shown, so a search hides its fits. Thread-safe.
 * Internal.
 */
public final class ProgressDisplay implements ProgressListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressDisplay.class);
  private static final double FIRST_DRAWING_SECONDS = 3;
  private static final double FIRST_LOG_SECONDS = 10;

  /** The time left is extrapolated from at least this much. */
  private static final double MIN_OBSERVED_SECONDS = 1;

  /** Spark draws its own bar only if it has not been cleared for 500 ms. */
  private static final long TICK_MILLIS = 200;

  private static final List<ProgressDisplay> OPEN = new CopyOnWriteArrayList<>();
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  private final String title;
  private final ProgressOutput output;
  private final PrintStream stream;
  private final LongSupplier clock;
  private final long startNanos;
  private volatile Thread owner = Thread.currentThread();
  private @Nullable ScheduledFuture<?> ticks;
  private @Nullable DoubleSupplier budget;
  private double dueSeconds;
  private boolean isDrawn;
  private String phase = "";
  private String amount = "";
  private String loss = "";
  private boolean isValidated;
  private @Nullable Count first;
  private @Nullable Count latest;

  /** The work that was done at some time; a task that {@code mayEndEarly} need not do all. */
  private record Count(double seconds, double done, double all, boolean mayEndEarly) {}

  ProgressDisplay(String title, ProgressOutput output, PrintStream stream, LongSupplier clock) {
    this.title = title;
    this.output = output;
    this.stream = stream;
    this.clock = clock;
    this.startNanos = clock.getAsLong();
    this.dueSeconds = output.redraws() ? FIRST_DRAWING_SECONDS : FIRST_LOG_SECONDS;
  }

  /** Starts a display, which stays silent if it is closed within a few seconds. */
  public static ProgressDisplay open(String title) {
    ProgressOutput output = ProgressOutput.detect();
    ProgressDisplay display = new ProgressDisplay(title, output, output.stream(), System::nanoTime);
    OPEN.add(display);
    display.ticks =
        TIMER.scheduleWithFixedDelay(
            display::tickIfOldest, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    return display;
  }

  /** Returns the outermost display that this thread has opened, or a silent listener. */
  public static ProgressListener current() {
    return Objects.requireNonNullElse(ofThread(), SILENT);
  }

  private static @Nullable ProgressDisplay ofThread() {
    return OPEN.stream()
        .filter(display -> display.owner.equals(Thread.currentThread()))
        .findFirst()
        .orElse(null);
  }

  /** Makes this the {@link #current} display of the calling thread instead. */
  public void adopt() {
    owner = Thread.currentThread();
  }

  /** Names the stage in the {@link #current} display. */
  static void beginStage(FitClock.Stage stage) {
    ProgressDisplay display = ofThread();
    if (display != null) {
      display.begin(
          (stage == FitClock.Stage.EVALUATION ? FitClock.Stage.TRAINING : stage).optionName());
    }
  }

  /** Returns true if the line is shown in a terminal or in Jupyter, and disappears at the end. */
  public static boolean isInteractive() {
    ProgressOutput output = ProgressOutput.detect();
    return output == ProgressOutput.TERMINAL || output == ProgressOutput.JUPYTER;
  }

  /** Makes this one of many short steps: it appears at once, with the time left for all of them. */
  public synchronized void joinSeries(@Nullable DoubleSupplier secondsLeft) {
    budget = secondsLeft;
    if (isInteractive()) {
      dueSeconds = 0;
    }
  }

  /** Begins a phase, whose work counts from zero. */
  public synchronized void begin(String name) {
    phase = name;
    amount = "";
    first = null;
    latest = null;
  }

  @Override
  public void began(Phase next) {
    LOG.info("{}: phase {} begins", title, next.optionName());
    begin(next == Phase.MAIN ? "training" : next.optionName().replace('-', ' '));
  }

  @Override
  public synchronized void progressed(double epochsDone, double epochs) {
    count(new Count(seconds(), Math.min(epochsDone, epochs), epochs, true));
  }

  /** Notes how much of a fixed amount of work is done, and how to say it. */
  public synchronized void counted(double done, double all, String inWords) {
    amount = inWords;
    count(new Count(seconds(), done, all, false));
  }

  /** The rate is measured from the first finished work, which follows the start of the tasks. */
  private void count(Count now) {
    if (first == null || first.done == 0 || now.done < first.done) {
      first = now;
    }
    latest = now;
  }

  @Override
  public synchronized void evaluated(TracePoint point) {
    if (!isValidated) {
      loss = text("loss %.5g", point.objective());
    }
  }

  @Override
  public synchronized void validated(double validationLoss) {
    isValidated = true;
    loss = text("validation loss %.5g", validationLoss);
  }

  /** Prints a line that stays, unless the task is still short. */
  public synchronized void announce(String message) {
    if (isDrawn) {
      stream.print(output.drawing(title + ": " + message) + "\n");
      LOG.info("{}: {}", title, message);
    } else {
      log(title + ": " + message, !output.redraws() && seconds() >= FIRST_LOG_SECONDS);
    }
  }

  private void tickIfOldest() {
    if (OPEN.indexOf(this) == 0) {
      tick();
    }
  }

  synchronized void tick() {
    double seconds = seconds();
    SparkContext spark = ProgressOutput.activeContext();
    boolean isDue = seconds >= dueSeconds;
    if (output.redraws() && (isDue || isDrawn) && spark != null) {
      spark.progressBar().foreach(ProgressDisplay::suppress);
    }
    if (!isDue) {
      return;
    }
    dueSeconds = seconds + output.interval(seconds);
    if (output.redraws()) {
      stream.print(output.drawing(line(spark)));
      stream.flush();
      isDrawn = true;
    } else {
      log(line(spark), true);
    }
  }

  /** Spark's bar would overwrite the line. */
  private static boolean suppress(ConsoleProgressBar bar) {
    bar.finishAll();
    return true;
  }

  /** Shells and the command line hide INFO, so there the line goes to standard error. */
  private void log(String line, boolean isPrinted) {
    if (isPrinted && output != ProgressOutput.OFF && !LOG.isInfoEnabled()) {
      stream.println(line);
    } else {
      LOG.info("{}", line);
    }
  }

  private String line(@Nullable SparkContext spark) {
    StringJoiner parts = new StringJoiner(", ", title + ": ", "");
    for (String part : List.of(phase, work(spark), loss, duration(seconds()), timeLeft())) {
      if (!part.isEmpty()) {
        parts.add(part);
      }
    }
    return parts.toString();
  }

  /** A phase that counts nothing shows Spark's latest stage. */
  private String work(@Nullable SparkContext spark) {
    if (latest != null) {
      return latest.mayEndEarly ? epoch(latest.done, latest.all) : amount;
    }
    return spark == null || spark.isStopped()
        ? ""
        : CollectionConverters.asJava(spark.statusStore().activeStages()).stream()
            .max(Comparator.comparingInt(StageData::stageId))
            .map(ProgressDisplay::describe)
            .orElse("");
  }

  /**
   * Returns text such as {@code epoch 2.5 of 10}, without a limit that is infinite. Of a very short
   * run, it is a percentage.
   */
  public static String epoch(double done, double all) {
    if (0 < all && all < 0.1) {
      return text("%.0f%%", 100 * Math.min(1, done / all));
    }
    String limit =
        Double.isInfinite(all) ? "" : text(all == Math.rint(all) ? " of %.0f" : " of %.1f", all);
    return text("epoch %.1f", Math.min(done, all)) + limit;
  }

  private static String describe(StageData stage) {
    long megabytes = (stage.inputBytes() + stage.shuffleReadBytes()) / 1_000_000;
    return text(
            "stage %d, %d of %d tasks", stage.stageId(), stage.numCompleteTasks(), stage.numTasks())
        + (megabytes > 0 ? text(", %,d MB read", megabytes) : "");
  }

  private String timeLeft() {
    if (budget != null) {
      return "at most " + duration(budget.getAsDouble()) + " left";
    } else if (first == null
        || latest == null
        || Double.isInfinite(latest.all)
        || latest.done <= first.done
        || latest.seconds - first.seconds < MIN_OBSERVED_SECONDS) {
      return "";
    }
    double rate = (latest.done - first.done) / (latest.seconds - first.seconds);
    double left = (latest.all - latest.done) / rate - (seconds() - latest.seconds);
    return left < 1 ? "" : (latest.mayEndEarly ? "up to " : "about ") + duration(left) + " left";
  }

  /** Returns text such as {@code 40 s}, {@code 3 min} or {@code 2.5 h}. */
  public static String duration(double seconds) {
    return seconds < 120
        ? text("%.0f s", seconds)
        : seconds < 7200 ? text("%.0f min", seconds / 60) : text("%.1f h", seconds / 3600);
  }

  /** Returns the seconds since the display was opened. */
  public double seconds() {
    return (double) (clock.getAsLong() - startNanos) / 1e9;
  }

  @Override
  public synchronized void close() {
    dueSeconds = Double.POSITIVE_INFINITY;
    if (ticks != null) {
      ticks.cancel(false);
    }
    if (isDrawn) {
      stream.print(output.erasure());
      stream.flush();
      isDrawn = false;
    }
    OPEN.remove(this);
  }

  /** Its thread ends when no display is open. */
  private static ScheduledThreadPoolExecutor timer() {
    var timer =
        new ScheduledThreadPoolExecutor(1, ThreadUtils.namedThreadFactory("triptych-progress"));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(TICK_MILLIS, TimeUnit.MILLISECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static String text(String template, Object... arguments) {
    return String.format(Locale.ROOT, template, arguments);
  }
}
