package dev.triptych.core.virtual;

import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.stealing.Lease;
import dev.triptych.core.stealing.LeasedSteps;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.core.training.RunSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Work stealing on a {@link VirtualCluster}, where each worker has one block and leases take no
 * time.
 */
public final class VirtualStealing {
  private final RunSettings run;
  private final List<ExampleBlock> blocks;
  private final VirtualCluster cluster;
  private final VirtualTime time;
  private final WorkScheduler scheduler;
  private final Map<Transfer, Long> arrivals = new HashMap<>();

  private record Transfer(int host, Chunk chunk) {}

  private VirtualStealing(
      RunSettings run,
      List<ExampleBlock> blocks,
      int pushEvery,
      VirtualCluster cluster,
      VirtualTime time) {
    this.run = run;
    this.blocks = blocks;
    this.cluster = cluster;
    this.time = time;
    long[][] sizes =
        blocks.stream().map(block -> new long[] {block.numRows()}).toArray(long[][]::new);
    scheduler = WorkScheduler.of(run, sizes, pushEvery, 0);
  }

  /** Returns null if the rows stay with their workers. */
  public static @Nullable VirtualStealing of(
      RunSettings run,
      List<ExampleBlock> blocks,
      int pushEvery,
      VirtualCluster cluster,
      VirtualTime time) {
    return WorkScheduler.applies(run, blocks.stream().mapToLong(ExampleBlock::numRows).toArray())
        ? new VirtualStealing(run, blocks, pushEvery, cluster, time)
        : null;
  }

  /** Returns the steps of a worker; {@code makers} says how to train on each worker's block. */
  public <T> LongFunction<T> steps(int worker, IntFunction<LeasedSteps.Maker<T>> makers) {
    int host = cluster.host(worker);
    LeasedSteps.Scheduler requests =
        new LeasedSteps.Scheduler() {
          @Override
          public Supplier<Lease> request(long step, @Nullable Chunk wanted) {
            Transfer transfer = wanted == null ? null : new Transfer(host, wanted);
            boolean isHere =
                wanted != null && arrivals.getOrDefault(transfer, Long.MAX_VALUE) <= time.now();
            if (isHere) {
              arrivals.put(transfer, Long.MAX_VALUE); // Reported once per host.
            }
            Lease lease =
                scheduler.lease(
                    new Lease.Request(
                        worker,
                        String.valueOf(host),
                        step,
                        isHere ? wanted : null,
                        wanted != null && isHere ? numBytes(wanted) : 0));
            return () -> lease;
          }

          @Override
          public void fetch(Chunk chunk) {
            arrivals.computeIfAbsent(
                new Transfer(host, chunk),
                transfer -> cluster.arrival(chunk.owner(), worker, numBytes(chunk), time.now()));
          }
        };
    return new LeasedSteps<>(
        run,
        requests,
        owner -> new LeasedSteps.Rows<>(BlockSource.of(blocks.get(owner)), makers.apply(owner)));
  }

  private long numBytes(Chunk chunk) {
    return blocks.get(chunk.owner()).numBytes();
  }

  public WorkScheduler.Tally tally() {
    return scheduler.tally();
  }
}
