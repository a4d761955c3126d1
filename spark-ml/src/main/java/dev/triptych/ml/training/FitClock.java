package dev.triptych.ml.training;

import dev.triptych.core.OptionName;
import dev.triptych.core.training.TrainingRun;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/** Divides the wall-clock time of the current thread's fit into stages. Internal. */
public final class FitClock implements AutoCloseable {
  /** The parts of a fit, in their order. */
  public enum Stage implements OptionName {
    /** Reading, summarizing, shuffling and caching the rows. */
    LOADING,
    TUNING,
    TRAINING,
    /** The main run off its training clock: starting tasks, validation and the trace. */
    EVALUATION,
    REFINEMENT,
    /** Convergence checks, and building the model. */
    FINISHING
  }

  private static final ThreadLocal<FitClock> CURRENT = new ThreadLocal<>();

  private final Map<Stage, Double> seconds = new EnumMap<>(Stage.class);
  private final boolean isRepetition;
  private Stage stage = Stage.LOADING;
  private long since = System.nanoTime();

  /** Starts the clock. The repetition of a fit does not repeat its warnings. */
  public FitClock(boolean isRepetition) {
    this.isRepetition = isRepetition;
    CURRENT.set(this);
  }

  /** Begins a stage of this thread's fit, in its progress and on its clock if it has them. */
  public static void begin(Stage next) {
    ProgressDisplay.beginStage(next);
    FitClock clock = CURRENT.get();
    if (clock != null) {
      long now = System.nanoTime();
      clock.seconds.merge(clock.stage, (double) (now - clock.since) / 1e9, Double::sum);
      clock.stage = next;
      clock.since = now;
    }
  }

  /** Times the main run, and begins the last stage. */
  public static TrainingRun timed(Supplier<TrainingRun> main) {
    begin(Stage.EVALUATION);
    TrainingRun run = main.get();
    begin(Stage.FINISHING);
    FitClock clock = CURRENT.get();
    if (clock != null) {
      double training =
          Math.min(run.trainSeconds(), clock.seconds.getOrDefault(Stage.EVALUATION, 0.0));
      clock.seconds.merge(Stage.TRAINING, training, Double::sum);
      clock.seconds.merge(Stage.EVALUATION, -training, Double::sum);
    }
    return run;
  }

  static boolean isRepetition() {
    FitClock clock = CURRENT.get();
    return clock != null && clock.isRepetition;
  }

  /** Returns the seconds so far, by the names of the stages. */
  public Map<String, Double> stages() {
    begin(stage);
    Map<String, Double> byName = new LinkedHashMap<>();
    seconds.forEach((each, spent) -> byName.put(each.optionName(), spent));
    return byName;
  }

  @Override
  public void close() {
    CURRENT.remove();
  }
}
