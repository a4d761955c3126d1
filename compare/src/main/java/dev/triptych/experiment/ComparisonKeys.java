package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.ml.settings.Key.Level.RESEARCH;

import dev.triptych.core.Setting;
import dev.triptych.core.training.Stragglers;
import dev.triptych.ml.settings.Domain;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Key.Role;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The settings that only commands and comparisons have, in the order of the help. */
public final class ComparisonKeys {
  private static final List<Key<?>> ALL = new ArrayList<>(Keys.all());

  private static final Pattern SLOW_WORKER_TEXT =
      Pattern.compile("(\\d{1,9}|moving):(\\d+(?:\\.\\d+)?)x?");

  public static final Key<Duration> BUDGET =
      key(
              Setting.BUDGET,
              Domain.DURATION.where(time -> time.toMillis() > 0, "a positive duration such as 5m"))
          .withOption(
              "D",
              "compare: time limit for the whole command, such as 90s or 5m; the modes start on a sample, which grows while there is time (default: 5m, or 60s on the default data; none with --epochs, --seeds or checkpoints).");

  public static final Key<Integer> SEEDS =
      key(Setting.SEEDS, Domain.atLeast(1))
          .withOption(
              "K",
              "Runs per mode, with consecutive seeds from --seed. Mini-batches, initial weights and random delays vary; partitioning does not. The first run's model is saved (default: compare repeats until the ranking is settled; 1 with --epochs).");

  /** With a number of replicas, the straggler is one of them. */
  public static final Key<String> SLOW_WORKER =
      key(Setting.SLOW_WORKER, Domain.TEXT)
          .asList()
          .forWorkersUnless(settings -> settings.isSet(Keys.MODEL_REPLICAS))
          .at(RESEARCH)
          .withOption(
              "W:Kx",
              "Make worker W a simulated straggler, K times slower, such as 3:10x; repeatable. With moving:Kx, another worker is slow in each epoch (default: the last worker at 5x in a comparison without --epochs).");

  static final Key<Duration> PACE =
      key(Setting.PACE, Domain.DURATION)
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "D",
              "Throttle workers to a minimum epoch time, such as 200ms, to emulate separate machines (default: none).");

  private static final Key<Delay> COMPUTE_DELAY =
      key(Setting.COMPUTE_DELAY, Domain.of(Delay::parse))
          .withDefault(new Delay(Duration.ZERO, false))
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "D",
              "Minimum time per mini-batch: fixed (5ms) or exponentially distributed with mean D (exp:5ms).");

  static final Key<Boolean> NO_CONTROL =
      key(Setting.NO_CONTROL, Domain.SWITCH)
          .at(RESEARCH)
          .withOption(
              "",
              "Compare on one kind of workers: with the stragglers of --slow-worker, or else without any.");

  static final Key<Boolean> BEST_EFFORT_ONLY =
      key(Setting.BEST_EFFORT_ONLY, Domain.SWITCH)
          .at(RESEARCH)
          .withOption(
              "",
              "Compare only the modes' default plans, without the runs that share one optimizer.");

  static final Key<Boolean> NO_WHOLE_FITS =
      key(Setting.NO_WHOLE_FITS, Domain.SWITCH)
          .at(RESEARCH)
          .withOption(
              "",
              "Rank by the training time to 1%% relative suboptimality or a held-out loss, instead of by whole fits.");

  public static final Key<Mode> MODES = Key.derived();

  /**
   * Whether time matters: then modes are warmed up, and what the user leaves open is chosen so that
   * the modes can be told apart.
   */
  public static final Key<Boolean> COMPARES = Key.derived();

  /** Whether the weights have to be collected. */
  public static final Key<Boolean> SAVES_MODELS = Key.derived();

  /** Whether the number of workers is only the minimum of one worker per task slot. */
  public static final Key<Boolean> FOLLOWS_SLOTS = Key.derived();

  public static final Key<Stragglers> STRAGGLERS = Key.derived();

  private ComparisonKeys() {}

  /** Returns the keys that are options of {@code train} and {@code compare}. */
  public static List<Key<?>> options() {
    return ALL.stream().filter(key -> key.option() != null).toList();
  }

  /** Returns the key of a flag, or null for an option of the data or the command. */
  public static @Nullable Key<?> byFlag(String flag) {
    return options().stream().filter(key -> key.toString().equals(flag)).findAny().orElse(null);
  }

  private static <T> Key<T> key(Setting name, Domain<T> domain) {
    Key<T> key = new Key<>(name, domain).as(Role.COMPARISON);
    ALL.add(key);
    return key;
  }

  /** Returns who is slow, and how fast the others may be. */
  public static Stragglers stragglers(Settings settings) {
    int workers = settings.get(Keys.WORKERS);
    Map<Integer, Double> factors = new HashMap<>();
    int rotation = 0;
    for (String text : settings.all(SLOW_WORKER)) {
      Matcher slow = SLOW_WORKER_TEXT.matcher(text);
      boolean moves = text.startsWith("moving:");
      require(
          !moves || settings.all(SLOW_WORKER).size() == 1,
          "--slow-worker: %s cannot be combined with other stragglers",
          text);
      require(
          slow.matches()
              && (moves || Integer.parseInt(slow.group(1)) < workers)
              && Double.parseDouble(slow.group(2)) >= 1,
          "--slow-worker: expected WORKER:FACTORx with a worker below %d and a factor of at least"
              + " 1, such as %d:10x, got \"%s\"; --workers or --model-replicas sets their number",
          workers,
          workers - 1,
          text);
      rotation = moves ? workers : 0;
      factors.put(moves ? 0 : Integer.parseInt(slow.group(1)), Double.valueOf(slow.group(2)));
    }
    require(
        !settings.isSet(PACE) || !settings.isSet(COMPUTE_DELAY),
        "--pace and --compute-delay: specify only one of them");
    Delay delay = settings.get(COMPUTE_DELAY);
    return (settings.isSet(PACE)
            ? Stragglers.paced(settings.get(PACE).toNanos(), factors)
            : Stragglers.of(delay.time.toNanos(), delay.isDrawn, factors, settings.get(Keys.SEED)))
        .movingAmong(rotation);
  }

  /** The least time for a mini-batch, or the mean of a drawn one. */
  private record Delay(Duration time, boolean isDrawn) {
    static Delay parse(String text) {
      boolean isDrawn = text.startsWith("exp:");
      return new Delay(Domain.duration(isDrawn ? text.substring(4) : text), isDrawn);
    }
  }
}
