package dev.triptych.core.stealing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Workers in virtual time, each on an executor of its own, whose rows are labeled with their
 * numbers.
 */
class WorkSchedulerTest {
  private static final int ROWS = 4800;
  private static final int BATCH = 10;
  private static final int EPOCHS = 12;

  private interface Slowdown {
    double of(int worker, int epoch);
  }

  private static final class Run {
    final int[] uses;
    final List<Chunk> moved = new ArrayList<>();
    final List<Integer> ownersOfFirst = new ArrayList<>();
    final List<Integer> rowsOfFirst = new ArrayList<>();
    final RunSettings settings;
    final WorkScheduler scheduler;
    final int numBlocks;
    boolean transfersFail;
    double now;

    Run(int numWorkers, int numBlocks) {
      this.numBlocks = numBlocks;
      uses = new int[numWorkers * ROWS];
      settings =
          new RunSettings(
              numWorkers,
              Budget.of(EPOCHS, 4),
              new Steps(BATCH, StepSize.constant(1), new Sgd()),
              7,
              Stragglers.none(),
              Duration.ofSeconds(1));
      scheduler =
          WorkScheduler.of(
              settings,
              IntStream.range(0, numWorkers)
                  .mapToObj(w -> rows(w).rowsPerBlock())
                  .toArray(long[][]::new),
              1,
              0);
    }

    BlockSource rows(int owner) {
      int size = ROWS / numBlocks;
      return BlockSource.of(
          LongStream.generate(() -> size).limit(numBlocks).toArray(),
          b ->
              ExampleBlock.dense(
                  1,
                  IntStream.range(0, size).mapToDouble(r -> owner * ROWS + b * size + r).toArray(),
                  new double[size]));
    }

    /** A transfer takes as long as five steps. */
    LongFunction<List<Integer>> steps(int worker) {
      Map<Chunk, Double> arrivals = new HashMap<>();
      LeasedSteps.Scheduler requests =
          new LeasedSteps.Scheduler() {
            @Override
            public Supplier<Lease> request(long step, @Nullable Chunk wanted) {
              boolean isHere =
                  !transfersFail && arrivals.getOrDefault(wanted, Double.MAX_VALUE) <= now;
              Lease lease =
                  scheduler.lease(
                      new Lease.Request(worker, "e" + worker, step, isHere ? wanted : null, 0));
              if (lease.stolen().count() > 0) {
                assertThat(arrivals.get(lease.stolen().chunk())).isLessThanOrEqualTo(now);
              }
              return () -> lease;
            }

            @Override
            public void fetch(Chunk chunk) {
              if (arrivals.putIfAbsent(chunk, now + 5) == null) {
                moved.add(chunk);
              }
            }
          };
      return new LeasedSteps<>(
          settings,
          requests,
          owner ->
              new LeasedSteps.Rows<>(
                  rows(owner), (batches, position, step) -> labels(batches, position)));
    }

    Run train(Slowdown slowdown) {
      int count = settings.numWorkers();
      List<LongFunction<List<Integer>>> workers =
          IntStream.range(0, count).mapToObj(this::steps).toList();
      double[] ready = new double[count];
      long[] done = new long[count];
      for (int total = 0; total < EPOCHS * uses.length / BATCH; total++) {
        int worker = IntStream.range(0, count).reduce(0, (a, b) -> ready[b] < ready[a] ? b : a);
        now = ready[worker];
        List<Integer> rows = workers.get(worker).apply(done[worker]++);
        rows.forEach(row -> uses[row]++);
        if (worker == 0) {
          ownersOfFirst.add(rows.get(0) / ROWS);
          rowsOfFirst.addAll(rows);
        }
        ready[worker] += slowdown.of(worker, total * BATCH / uses.length);
      }
      return this;
    }
  }

  private static List<Integer> labels(BatchStream batches, long position) {
    List<Integer> labels = new ArrayList<>();
    batches.forEach(
        position,
        (block, rows, from, to) ->
            IntStream.range(from, to).forEach(i -> labels.add((int) block.label(rows[i]))));
    return labels;
  }

  @ParameterizedTest
  @CsvSource({"2,1,2", "2,1,20", "2,12,5", "4,1,5", "4,12,20", "16,1,5", "16,12,20"})
  @Tag("slow")
  void everyRowCountsAboutOncePerEpochDespiteAStraggler(
      int numWorkers, int numBlocks, double factor) {
    Run fixed = new Run(numWorkers, numBlocks).train((worker, epoch) -> worker == 1 ? factor : 1);
    Run moving =
        new Run(numWorkers, numBlocks)
            .train((worker, epoch) -> worker == epoch % numWorkers ? factor : 1);

    for (Run run : List.of(fixed, moving)) {
      assertThat(Arrays.stream(run.uses).min().orElseThrow()).isGreaterThanOrEqualTo(EPOCHS - 2);
      assertThat(Arrays.stream(run.uses).max().orElseThrow()).isLessThanOrEqualTo(EPOCHS + 1);
    }
  }

  @Test
  void equalWorkersKeepTheirRowsAndTheMiniBatchesOfPinnedOnes() {
    Run run = new Run(4, 1).train((worker, epoch) -> 1 + worker / 100.0);

    BatchStream pinned = new BatchStream(run.rows(0), BATCH, 7, 0);
    assertThat(run.moved).isEmpty();
    assertThat(run.rowsOfFirst)
        .isEqualTo(
            LongStream.range(0, run.ownersOfFirst.size())
                .mapToObj(step -> labels(pinned, step))
                .flatMap(List::stream)
                .toList());
  }

  @Test
  void helpersPreferTheChunksThatTheyHave() {
    Run run = new Run(4, 24).train((worker, epoch) -> worker == 3 ? 5 : 1);

    assertThat(run.moved)
        .as("of 3 × 24 copies")
        .hasSizeBetween(18, 45)
        .allMatch(chunk -> chunk.owner() == 3);
  }

  @Test
  void ownAndStolenStepsAlternate() {
    List<Integer> owners =
        new Run(2, 1).train((worker, epoch) -> worker == 1 ? 20 : 1).ownersOfFirst;

    String late =
        owners.subList(owners.size() / 2, owners.size()).stream()
            .map(String::valueOf)
            .collect(Collectors.joining());
    assertThat(late).doesNotContain("0".repeat(8), "1".repeat(8));
  }

  @Test
  void aLongAbsenceIsNotRepaidByNeglectingTheOtherRows() {
    Run run = new Run(2, 1);
    run.train(
        (worker, epoch) -> {
          run.transfersFail = epoch < 7;
          return worker == 1 && epoch == 0 ? 14.0 * ROWS / BATCH : 1;
        });

    assertThat(run.uses[0]).as("14 passes alone, and about half of the other 10").isBetween(18, 19);
    assertThat(run.uses[ROWS]).isBetween(5, 6);
  }

  @Test
  void rowsThatNeverArriveAreNotLeased() {
    Run run = new Run(2, 12);
    run.transfersFail = true;

    assertThat(run.train((worker, epoch) -> worker == 1 ? 5 : 1).ownersOfFirst).containsOnly(0);
  }

  @Test
  void aNewTaskContinuesItsLeaseOnlyOnTheSameExecutor() {
    WorkScheduler scheduler = new Run(2, 1).scheduler;
    Lease first = scheduler.lease(new Lease.Request(0, "a", 0, null, 0));

    assertThat(scheduler.lease(new Lease.Request(0, "a", 3, null, 0))).isEqualTo(first);
    assertThat(scheduler.lease(new Lease.Request(0, "b", 3, null, 0)).own().position())
        .isEqualTo(first.size());
  }

  @Test
  void aResumedRunContinuesInItsEpoch() {
    WorkScheduler scheduler = new WorkScheduler(new long[][] {{1000}, {1000}}, 10, 1, 2.5, 7);

    assertThat(scheduler.lease(new Lease.Request(1, "a", 40, null, 0)).at(40).position())
        .isEqualTo(250);
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 8, 24})
  void theFirstEpochOfLongRoundsReachesNearlyAllRows(int numRounds) {
    int batchesPerRound = 34;
    int batchSize = 3600;
    long rowsPerRound = (long) batchSize * batchesPerRound;
    for (int numBlocks = 1; numBlocks <= 500; numBlocks++) {
      long[] blocks = new long[numBlocks];
      Arrays.fill(blocks, numRounds * rowsPerRound / numBlocks - 1);
      WorkScheduler scheduler =
          new WorkScheduler(new long[][] {blocks}, batchSize, batchesPerRound, 0, 7);

      Map<Chunk, Long> trained = new HashMap<>();
      for (int round = 0; round < numRounds; round++) {
        Lease lease = scheduler.lease(new Lease.Request(0, "a", round, null, 0));
        trained.merge(lease.at(round).chunk(), rowsPerRound, Long::sum);
      }

      trained.replaceAll(
          (chunk, rows) -> Math.min(rows, (chunk.endBlock() - chunk.firstBlock()) * blocks[0]));
      assertThat(trained.values().stream().mapToDouble(rows -> rows).sum())
          .as("%d blocks", numBlocks)
          .isGreaterThan(0.93 * numBlocks * blocks[0]);
    }
  }
}
