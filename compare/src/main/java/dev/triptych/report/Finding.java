package dev.triptych.report;

import dev.triptych.core.plan.Choice;
import dev.triptych.report.Cause.Factor;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.Level.Way;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What one contest shows about the architectures, where its entries differ in a textbook way.
 *
 * @param chart that shows it beside the race: {@code updates}, {@code bytes}, {@code epochs} or
 *     {@code consensus}
 * @param arrival the point at which a very stale gradient had just arrived, if that is the finding
 * @param contest its position in the verdict
 */
record Finding(String chart, String text, @Nullable Point arrival, int contest) {

  /** Equally fast workers cause a staleness of about their number; this multiple is unusual. */
  private static final int VERY_STALE = 4;

  /** Noise can change a suboptimality, or a number of updates, by a smaller factor. */
  private static final double CLEAR_FACTOR = 2;

  private Finding(String chart, String text) {
    this(chart, text, null, 0);
  }

  /** Returns the first kind of finding that some contest shows, or null. */
  static @Nullable Finding of(Race race) {
    List<Function<Contest, @Nullable Finding>> kinds =
        List.of(
            Finding::disagreement,
            Finding::updates,
            contest -> race.way == null ? null : staleGradient(contest, race.way),
            Finding::graphs,
            Finding::sharedMemory,
            Finding::modelParallelism);
    for (Function<Contest, @Nullable Finding> kind : kinds) {
      for (int k = 0; k < race.contests.size(); k++) {
        Finding found = kind.apply(race.contests.get(k));
        if (found != null) {
          return new Finding(found.chart, found.text, found.arrival, k);
        }
      }
    }
    return null;
  }

  /** Returns the entries whose typical run passes a test, fastest first. */
  private static List<Entry> entries(Contest contest, Predicate<Run> test) {
    return contest.contenders().stream()
        .filter(entry -> entry.passesRun() > 0 && test.test(entry.typical()))
        .toList();
  }

  private static @Nullable Entry fastest(Contest contest, Predicate<Run> test) {
    return entries(contest, test).stream().findFirst().orElse(null);
  }

  private static @Nullable Finding disagreement(Contest contest) {
    Entry split = fastest(contest, Run::cannotAgree);
    String text = "%s does not converge: its graph allows no consensus, so its nodes stay apart.";
    return split == null ? null : new Finding("consensus", text.formatted(split.label()));
  }

  private static @Nullable Finding updates(Contest contest) {
    Entry async = fastest(contest, run -> run.mode().equals("async"));
    Entry sync = fastest(contest, run -> run.mode().equals("sync"));
    if (!contest.slowed()
        || async == null
        || sync == null
        || async.updates() == null
        || sync.updates() == null) {
      return null;
    }
    double time = async.orNever() / sync.orNever();
    double updates = async.updates() / sync.updates();
    String text = "With the straggler, async took %s of sync's time, but %s as many updates.";
    return async.method().equals(sync.method()) && time < 1 && updates >= CLEAR_FACTOR
        ? new Finding("updates", text.formatted(Words.percent(time), Words.times(updates)))
        : null;
  }

  private static @Nullable Finding staleGradient(Contest contest, Way way) {
    for (Entry entry : entries(contest, run -> run.staleness() != null)) {
      List<Point> trace = entry.typical().trace();
      for (int i = 1; i < trace.size(); i++) {
        Point after = trace.get(i);

        double from = way.left(trace.get(i - 1));
        double to = way.left(after);
        if (isStaleArrival(entry.typical(), i) && from > 0 && to >= CLEAR_FACTOR * from) {
          String harm =
              Choice.text(
                  "A gradient %,d updates old set %s back from %s to %s suboptimality",
                  staleness(after), entry.label(), Words.percent(from), Words.percent(to));
          return new Finding("updates", harm + remedy(contest, way, after) + ".", after, 0);
        }
      }
    }
    return null;
  }

  /** Returns true if a very stale gradient arrived just before this point of the trace. */
  static boolean isStaleArrival(Run run, int point) {
    int usual = Math.max(staleness(run.trace().get(point - 1)), run.workers().size());
    return staleness(run.trace().get(point)) > VERY_STALE * usual;
  }

  private static int staleness(Point point) {
    return Objects.requireNonNullElse(point.maxStaleness(), 0);
  }

  /** Names a run with a delay rule that was clearly better from that update on. */
  private static String remedy(Contest contest, Way way, Point arrival) {
    for (Entry ruled : entries(contest, run -> !run.delayRule().isEmpty())) {
      double worst =
          ruled.typical().trace().stream()
              .filter(point -> point.updates() >= arrival.updates())
              .mapToDouble(way::left)
              .max()
              .orElse(1);
      if (CLEAR_FACTOR * worst <= way.left(arrival)) {
        return "; %s stayed within %s".formatted(ruled.label(), Words.percent(worst));
      }
    }
    return "";
  }

  private static @Nullable Finding graphs(Contest contest) {
    List<Entry> byGap = new ArrayList<>(entries(contest, run -> run.spectralGap() > 0));
    byGap.sort(Comparator.comparingDouble(entry -> -entry.typical().spectralGap()));
    List<String> parts = new ArrayList<>();
    Entry better = null;
    for (Entry entry : byGap) {
      double gap = entry.typical().spectralGap();
      if (better != null
          && !(better.seconds() != null
              && better.method().equals(entry.method())
              && better.typical().spectralGap() > gap
              && better.passesRun() < entry.passesRun())) {
        return null;
      }
      parts.add(entry.passesInWords() + " with a spectral gap of " + Words.significant(gap, 2));
      better = entry;
    }
    String text = "Better-connected graphs needed fewer passes: " + Words.and(parts) + ".";
    return parts.size() < 2 ? null : new Finding("epochs", text);
  }

  private static @Nullable Finding sharedMemory(Contest contest) {
    Entry shared = fastest(contest, run -> "memory".equals(run.settings().get("transport")));
    Entry sent = fastest(contest, run -> "socket".equals(run.settings().get("transport")));
    if (shared == null || sent == null) {
      return null;
    }
    String own = Words.seconds(Factor.PASSES.perPass(shared));
    String other = Words.seconds(Factor.PASSES.perPass(sent));
    return new Finding(
        "epochs", "A pass took %s in shared memory, and %s with messages.".formatted(own, other));
  }

  private static @Nullable Finding modelParallelism(Contest contest) {
    Entry model = fastest(contest, Run::isModelParallel);
    Entry data = fastest(contest, run -> run.mode().equals("sync") && !run.isModelParallel());
    if (model == null || data == null || model.bytesPerPass() * data.bytesPerPass() == 0) {
      return null;
    }
    String text =
        Choice.text(
            "With %,d rows and %,d features, model parallelism sent %s per pass, and data parallelism %s.",
            contest.file().data().rows(),
            contest.file().data().features(),
            Words.bytes(model.bytesPerPass()),
            Words.bytes(data.bytesPerPass()));
    return new Finding("bytes", text);
  }
}
