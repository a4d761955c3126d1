package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.ShardCut;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.jspecify.annotations.Nullable;

/**
 * Cuts through several shards whose workers die between two shards, leave zombies behind, are
 * declared dead at one shard after the other, and come back, before and while the gates are held.
 */
class ConsistentCutPropertyTest {
  @Property(tries = 1000, seed = "1")
  void aCutWaitsForNoDeadWorkerAndNothingMovesOnceItIsThere(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 4) int numWorkers,
      @ForAll @IntRange(min = 1, max = 3) int numShards) {
    Run run = new Run(seed, numWorkers, numShards);
    run.live(run.random.nextInt(300), 40);
    for (int shard = 0; shard < numShards; shard++) {
      run.machines.get(shard).hold();
      run.live(run.random.nextInt(5), 40);
    }
    long[] @Nullable [] cut = null;
    for (int look = 0; look < 40 && cut == null; look++) {
      cut = run.lookFromShardToShard(60);
    }
    if (cut == null) {
      run.live(10_000, 0); // nobody dies any more, the dead are declared so
      cut = run.lookFromShardToShard(0);
    }
    assertThat(cut).as("seed %d: %s", seed, run).isNotNull();
    run.live(200, 20);
    for (int shard = 0; shard < numShards; shard++) {
      assertThat(run.machines.get(shard).nextSequences())
          .as("seed %d, shard %d: %s", seed, shard, run)
          .isEqualTo(cut[shard]);
    }
    assertThat(maxOwed(cut)).as("seed %d", seed).isLessThanOrEqualTo(1);
    if (run.random.nextBoolean()) {
      run.resume();
    } else {
      run.machines.forEach(machine -> run.answers(machine.release(++run.now)));
    }
    run.assertAllGoOn("seed " + seed);
  }

  /** Deaths and returns are so frequent that they overlap. */
  @Property(tries = 1000, seed = "1")
  void afterAnyRejoinsAllShardsAgreeOnTheClocksAndNobodyWaitsForever(
      @ForAll long seed,
      @ForAll @IntRange(min = 2, max = 4) int numWorkers,
      @ForAll @IntRange(min = 2, max = 3) int numShards) {
    Run run = new Run(seed, numWorkers, numShards);

    run.live(600, 5 + run.random.nextInt(30));

    run.assertAllGoOn("seed " + seed);
  }

  /** Two workers died between two shards, and each of their pushes reached another one. */
  @Example
  void theBarrierOpensForWorkersThatOwePushesToDifferentShards() {
    Run run = new Run(1, 2, 2);
    for (int shard = 0; shard < 2; shard++) {
      Request.Push push =
          new Request.Push(shard, 0, 0, 0, 1, Gradient.dense(new double[] {1}), null);
      run.machines.get(shard).push(push, new Call(shard, 0, new CompletableFuture<>()), 0);
    }

    run.resume();

    run.assertAllGoOn("owed pushes");
  }

  private static long maxOwed(long[][] sequences) {
    long most = 0;
    for (int worker = 0; worker < sequences[0].length; worker++) {
      int index = worker;
      long max = Arrays.stream(sequences).mapToLong(next -> next[index]).max().orElse(0);
      long min = Arrays.stream(sequences).mapToLong(next -> next[index]).min().orElse(0);
      most = Math.max(most, max - min);
    }
    return most;
  }

  /** What a worker's attempt has asked of a shard; answers and refusals come back to it. */
  private record Call(int worker, long attempt, CompletableFuture<Answer> answer) {}

  /** Shards, workers, and the messages between them, each delivered at a random time. */
  private static final class Run {
    final SplittableRandom random;
    final List<ShardMachine<Call>> machines = new ArrayList<>();
    final List<Runnable> messages = new ArrayList<>();
    final Worker[] workers;
    final Consistency consistency;
    long now;

    Run(long seed, int numWorkers, int numShards) {
      random = new SplittableRandom(seed);
      consistency =
          List.of(Consistency.bsp(), Consistency.ssp(1), Consistency.asp()).get(random.nextInt(3));
      for (int shard = 0; shard < numShards; shard++) {
        machines.add(
            new ShardMachine<>(
                new ShardSettings(
                    numWorkers,
                    1,
                    new Sgd(),
                    StepSize.constant(0.1),
                    consistency,
                    10,
                    1_000_000,
                    1000,
                    4,
                    DelayRule.none(),
                    InitialWeights.zero())));
      }
      workers = new Worker[numWorkers];
      for (int worker = 0; worker < numWorkers; worker++) {
        workers[worker] = new Worker(worker);
        workers[worker].start();
      }
    }

    /** Events at random; one in {@code oneIn} is a death or a return, none if 0. */
    void live(int numEvents, int oneIn) {
      for (int event = 0; event < numEvents; event++) {
        now++;
        if (oneIn > 0 && random.nextInt(oneIn) == 0) {
          workers[random.nextInt(workers.length)].dieOrComeBack();
        } else if (!messages.isEmpty()) {
          messages.remove(random.nextInt(messages.size())).run();
        }
      }
    }

    /**
     * Asks one shard after the other, as the driver does.
     *
     * @return by shard the sequences, or null while there is no cut
     */
    long[] @Nullable [] lookFromShardToShard(int oneIn) {
      List<ShardCut> cuts = new ArrayList<>();
      for (ShardMachine<Call> machine : machines) {
        cuts.add(machine.cut());
        live(oneIn == 0 ? 0 : random.nextInt(4), oneIn);
      }
      return ShardCut.isConsistent(cuts)
          ? cuts.stream().map(ShardCut::nextSequences).toArray(long[][]::new)
          : null;
    }

    /** Continues as a new application does from a checkpoint. */
    void resume() {
      messages.clear();
      for (Worker worker : workers) {
        worker.alive = false;
        worker.dieOrComeBack();
      }
      machines.forEach(machine -> machine.resume(1_000_000));
    }

    /** Brings the dead back, and checks that all workers train on the same clocks. */
    void assertAllGoOn(String description) {
      for (Worker worker : workers) {
        if (!worker.alive) {
          worker.dieOrComeBack();
        }
      }
      live(500, 0);
      long[] before = machines.get(0).nextSequences();
      live(500, 0);
      for (Worker worker : workers) {
        assertThat(machines.get(0).nextSequences()[worker.index])
            .as("%s: worker %d goes on: %s", description, worker.index, this)
            .isGreaterThan(before[worker.index]);
        worker.computes = false;
      }
      live(500, 0);
      ShardMachine<Call> first = machines.get(0);
      for (ShardMachine<Call> machine : machines) {
        assertThat(machine.workers.clocks()).as(description).isEqualTo(first.workers.clocks());
        assertThat(machine.status().maxClockGap()).isLessThanOrEqualTo(consistency.bound() + 1L);
        if (consistency.averagesClocks()) {
          assertThat(machine.shard.version())
              .as(description)
              .isEqualTo(first.workers.slowestClock());
        }
      }
    }

    void answers(List<ShardReply<Call>> effects) {
      for (ShardReply<Call> answer : List.copyOf(effects)) {
        Call call = answer.to();
        Answer response = answer.answer();
        messages.add(() -> workers[call.worker()].answered(call, response));
      }
    }

    @Override
    public String toString() {
      StringBuilder words = new StringBuilder();
      for (ShardMachine<Call> machine : machines) {
        ShardCut cut = machine.cut();
        words.append(Arrays.toString(cut.nextSequences())).append(' ').append(cut).append(' ');
      }
      return words.toString();
    }

    /** Drives the real client: says hello, pulls, then pushes and pulls again. */
    private final class Worker {
      final int index;
      boolean alive = true;
      boolean computes = true;
      long attempt;

      Worker(int index) {
        this.index = index;
      }

      void start() {
        int size = machines.size();
        ParameterClient client =
            new ParameterClient(this::ask, new RangePartition(size, size), index, attempt, null);
        then(
            client.hello(),
            step -> then(client.pull(step, null, new double[size]), phase -> push(client, step)));
      }

      private void push(ParameterClient client, long step) {
        if (computes) {
          double[] values = new double[machines.size()];
          then(
              client.pushPull(step, 1, null, values, null, values),
              phase -> push(client, step + 1));
        }
      }

      /** A future swallows failures, so a message throws them. */
      private <A> void then(CompletableFuture<A> future, Consumer<A> next) {
        CompletableFuture<Void> done = future.thenAccept(next);
        CompletableFuture<?> unused =
            done.whenComplete(
                (result, failure) -> {
                  if (failure != null) {
                    messages.add(done::join);
                  }
                });
      }

      private CompletableFuture<Answer> ask(int shard, Request request, String what) {
        Call call = new Call(index, attempt, new CompletableFuture<>());
        messages.add(
            () -> {
              if (!alive) {
                remove(shard, attempt); // a zombie may have brought it to life again here
              }
              answers(machines.get(shard).take((Request.Event) request, 0, call, now));
            });
        return call.answer();
      }

      void answered(Call call, Answer response) {
        if (alive && call.attempt() == attempt) {
          call.answer().complete(response);
        }
      }

      private void remove(int shard, long dead) {
        messages.add(
            () -> {
              if (!alive && attempt == dead) {
                answers(machines.get(shard).remove(index, now));
              }
            });
      }

      void dieOrComeBack() {
        if (alive) {
          alive = false;
          for (int shard = 0; shard < machines.size(); shard++) {
            remove(shard, attempt);
          }
        } else {
          alive = true;
          attempt++;
          start();
        }
      }
    }
  }
}
