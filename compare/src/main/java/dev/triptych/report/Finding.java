package dev.triptych.report;

import dev.triptych.core.plan.Choice;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one contest shows about the architectures, where its entries differ in a textbook way.
 *
 * @param contest its position in the verdict
 * @param chart that shows it beside the race: {@code updates}, {@code bytes}, {@code epochs} or
 *     {@code consensus}
 * @param marks points at which a very stale gradient had just arrived
 */
record Finding(String text, int contest, String chart, List<Point> marks) {

  /** Equally fast workers cause a staleness of about their number; this multiple is unusual. */
  private static final int VERY_STALE = 4;

  /** Noise can raise the suboptimality by a smaller factor, as it can the number of updates. */
  private static final double CLEAR_RISE = 2;

  /** Returns the most specific finding, or null. */
  static @Nullable Finding of(Race race) {
    List<Reading> all =
        IntStream.range(0, race.contests.size()).mapToObj(k -> new Reading(race, k)).toList();
    return Stream.of(
            all.stream().map(Reading::disagreement),
            all.stream().map(Reading::updates),
            all.stream().map(Reading::staleGradient),
            all.stream().map(Reading::graphs),
            all.stream().map(Reading::sharedMemory),
            all.stream().map(Reading::modelParallelism))
        .flatMap(found -> found)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** Looks for each kind of finding in one contest, and returns null where it does not apply. */
  private record Reading(Race race, int position) {

    private List<Entry> entries(Predicate<Run> test) {
      return race.contests.get(position).contenders().stream()
          .filter(entry -> entry.passesRun() > 0 && test.test(entry.typical()))
          .toList();
    }

    private Finding found(String chart, String text) {
      return new Finding(text, position, chart, List.of());
    }

    @Nullable Finding disagreement() {
      return entries(Run::cannotAgree).stream()
          .findFirst()
          .map(
              entry ->
                  found(
                      "consensus",
                      "%s does not converge: its graph allows no consensus, and its nodes ended %s from their mean."
                          .formatted(
                              entry.label(),
                              Words.significant(
                                  Objects.requireNonNullElse(
                                      entry.typical().consensusDistance(), 0.0),
                                  2))))
          .orElse(null);
    }

    @Nullable Finding staleGradient() {
      Level.Way way = race.way;
      for (Entry entry : way == null ? List.<Entry>of() : entries(run -> arrival(run) > 0)) {
        List<Point> trace = entry.typical().trace();
        Point after = trace.get(arrival(entry.typical()));
        double from = way.left(trace.get(arrival(entry.typical()) - 1));
        if (from > 0 && way.left(after) >= CLEAR_RISE * from) {
          String text =
              Choice.text(
                  "A gradient %,d updates old set %s back from %s to %s suboptimality%s.",
                  after.maxStaleness(),
                  entry.label(),
                  Words.percent(from),
                  Words.percent(way.left(after)),
                  remedy(way, entry, after));
          return new Finding(text, position, "updates", List.of(after));
        }
      }
      return null;
    }

    /** Names a run with another delay rule that was clearly better from there on. */
    private String remedy(Level.Way way, Entry harmed, Point after) {
      String rule = harmed.typical().settings().get("delay-rule");
      for (Entry other :
          entries(
              run ->
                  run.staleness() != null
                      && !Objects.equals(rule, run.settings().get("delay-rule")))) {
        double worst =
            other.typical().trace().stream()
                .filter(point -> point.updates() >= after.updates())
                .mapToDouble(way::left)
                .max()
                .orElse(1);
        if (CLEAR_RISE * worst <= way.left(after)) {
          return "; %s stayed within %s".formatted(other.label(), Words.percent(worst));
        }
      }
      return "";
    }

    /** Returns the first point after a jump in the largest staleness, or 0. */
    private static int arrival(Run run) {
      List<Integer> largest =
          run.trace().stream()
              .map(point -> Objects.requireNonNullElse(point.maxStaleness(), 0))
              .toList();
      return IntStream.range(1, largest.size())
          .filter(
              i -> largest.get(i) > VERY_STALE * Math.max(largest.get(i - 1), run.workers().size()))
          .findFirst()
          .orElse(0);
    }

    @Nullable Finding graphs() {
      List<Entry> byGap =
          entries(run -> run.spectralGap() > 0).stream()
              .sorted(Comparator.comparingDouble(entry -> -entry.typical().spectralGap()))
              .toList();
      boolean isOrdered =
          byGap.size() > 1
              && byGap.get(0).seconds() != null
              && IntStream.range(1, byGap.size())
                  .allMatch(k -> isSlowerOnWorseGraph(byGap.get(k), byGap.get(k - 1)));
      List<String> parts =
          byGap.stream()
              .map(
                  entry ->
                      "%s with a spectral gap of %s"
                          .formatted(
                              entry.passesInWords(),
                              Words.significant(entry.typical().spectralGap(), 2)))
              .toList();
      return isOrdered
          ? found(
              "consensus",
              "Better-connected graphs needed fewer passes: %s.".formatted(Words.and(parts)))
          : null;
    }

    private static boolean isSlowerOnWorseGraph(Entry worse, Entry better) {
      return worse.method().equals(better.method())
          && worse.typical().spectralGap() < better.typical().spectralGap()
          && better.seconds() != null
          && worse.passesRun() > better.passesRun();
    }

    @Nullable Finding sharedMemory() {
      List<Entry> shared = entries(run -> "memory".equals(run.settings().get("transport")));
      List<Entry> sent = entries(run -> "socket".equals(run.settings().get("transport")));
      return shared.isEmpty() || sent.isEmpty()
          ? null
          : found(
              "epochs",
              "A pass took %s in shared memory, and %s with messages."
                  .formatted(
                      Words.seconds(Cause.Factor.PASSES.perPass(shared.get(0))),
                      Words.seconds(Cause.Factor.PASSES.perPass(sent.get(0)))));
    }

    @Nullable Finding modelParallelism() {
      List<Entry> model = entries(Run::isModelParallel);
      List<Entry> data = entries(run -> run.mode().equals("sync") && !run.isModelParallel());
      if (model.isEmpty()
          || data.isEmpty()
          || model.get(0).bytesPerPass() * data.get(0).bytesPerPass() == 0) {
        return null;
      }
      return found(
          "bytes",
          Choice.text(
              "With %,d rows and %,d features, model parallelism sent %s per pass, and data parallelism %s.",
              race.file.data().rows(),
              race.file.data().features(),
              Words.bytes(model.get(0).bytesPerPass()),
              Words.bytes(data.get(0).bytesPerPass())));
    }

    @Nullable Finding updates() {
      List<Entry> both = entries(run -> List.of("sync", "async").contains(run.mode()));
      if (!race.contests.get(position).slowed() || both.size() < 2) {
        return null;
      }
      Entry async = both.get(0);
      Entry sync = both.get(1);
      if (!async.typical().mode().equals("async")
          || !sync.typical().mode().equals("sync")
          || !async.method().equals(sync.method())
          || async.updates() == null
          || sync.updates() == null
          || async.updates() < CLEAR_RISE * sync.updates()) {
        return null;
      }
      return found(
          "updates",
          "With the straggler, %s took %s of the time of %s, but %s as many updates."
              .formatted(
                  async.label(),
                  Words.percent(async.orNever() / sync.orNever()),
                  sync.label(),
                  Words.times(async.updates() / sync.updates())));
    }
  }
}
