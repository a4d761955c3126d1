package dev.triptych.spark.allreduce;

import static dev.triptych.testing.EndpointConfs.plain;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.spark.allreduce.RingAllReduce.AllReduceException;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.Protection;
import dev.triptych.spark.transport.Values;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rings in one process, and rings of groups that take each other for other processes. */
@Timeout(120)
class RingAllReduceIT {
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final long SEED = 20261124;

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  @Test
  void inOneProcessAllNodesGetTheExactSumAgainAndAgain() throws Exception {
    for (int numNodes : new int[] {1, 2, 3, 4, 9}) {
      List<RingAllReduce> ring = connect(open(plain(), WAIT, numNodes));
      sumsAreExact(ring, numNodes, new int[] {0, 1, numNodes - 1, numNodes, 12_345, 100_003});
      closeAll();
      opened.clear();
    }
  }

  @Test
  @Tag("slow")
  void betweenProcessesAllNodesGetTheExactSumAgainAndAgain() throws Exception {
    sumsAreExact(
        connect(open(plain(), WAIT, 1, 1, 1, 1)), 4, new int[] {0, 1, 3, 4, 200_001, 5, 1_000_000});
  }

  @Test
  void nodesInOneProcessAndNodesInOthersAreOneRing() throws Exception {
    sumsAreExact(connect(open(plain(), WAIT, 2, 1, 2)), 5, new int[] {3, 100_001, 700_000});
  }

  @Test
  void rowSumsSendOnlyChangedRowsInFloat32WithTheSameBitsEverywhere() throws Exception {
    List<double[]> results = new ArrayList<>();
    for (int[] groups : new int[][] {{1, 1, 1}, {1, 2}, {3}}) {
      List<RingAllReduce> ring = connect(open(plain(), WAIT, groups));
      double[] exact = new double[900_002];
      List<CompletableFuture<Long>> counted = new ArrayList<>();
      for (int node = 0; node < 3; node++) {
        double[] values = new double[exact.length];
        for (int j = 0; j < values.length; j++) {
          values[j] = j / 9 % 10 == node || j / 9 % 10 == 0 ? Math.sin(j + node) : 0;
          exact[j] += values[j];
        }
        RingAllReduce own = ring.get(node);
        counted.add(inThread(() -> RowSum.sum(own, values, 9)));
        results.add(values);
      }
      CompletableFuture.allOf(counted.toArray(CompletableFuture[]::new)).get(60, TimeUnit.SECONDS);

      assertThat(
              IntStream.range(0, exact.length)
                  .filter(j -> Math.abs(results.get(0)[j] - exact[j]) > 1e-6)
                  .count())
          .isZero();
      if (groups.length == 3) {
        double sent = ring.stream().mapToDouble(node -> (double) node.endpoint().bytesSent()).sum();
        assertThat(sent)
            .isCloseTo((double) counted.get(0).join(), within(0.01 * sent))
            .isLessThan(0.32 * 4 * Float.BYTES * exact.length);
      }
      closeAll();
      opened.clear();
    }
    assertThat(results).allMatch(values -> Arrays.equals(values, results.get(0)));
  }

  @Test
  void tasksOfOneProcessNeedNoMessages() throws Exception {
    List<RingAllReduce> ring = connect(open(plain(), WAIT, 2));
    sumsAreExact(ring, 2, new int[] {5, 100_001});
    assertThat(ring).allMatch(node -> node.endpoint().bytesSent() == 0);
  }

  @Test
  void eachSumIsCompletedOnceAndAlwaysAtTheSameNodeBeforeAllGetWhatItBecame() throws Exception {
    for (int[] groups : new int[][] {{1}, {3}, {1, 1}, {1, 2}}) {
      int numNodes = IntStream.of(groups).sum();
      completionsAreExact(connect(open(plain(), WAIT, groups)), numNodes, 100_001);
      closeAll();
      opened.clear();
    }
  }

  private static void completionsAreExact(List<RingAllReduce> ring, int numNodes, int length)
      throws Exception {
    int[][] owner = new int[3][length];
    List<CompletableFuture<Void>> nodes = new ArrayList<>();
    for (int node = 0; node < numNodes; node++) {
      int self = node;
      nodes.add(
          inThread(
              () -> {
                for (int[] owners : owner) {
                  double[] values = new double[length];
                  Arrays.fill(values, self + 1);
                  ring.get(self)
                      .sum(
                          values,
                          (begin, end) -> {
                            for (int p = begin; p < end; p++) {
                              values[p] = -values[p];
                              owners[p] += self + 1;
                            }
                          });
                  for (double value : values) {
                    if (value != -numNodes * (numNodes + 1) / 2) {
                      throw new AssertionError("node " + self + ": " + value);
                    }
                  }
                }
                return null;
              }));
    }
    for (CompletableFuture<Void> node : nodes) {
      node.get(60, TimeUnit.SECONDS);
    }
    // One node only, or the sum of the owners would be above n somewhere.
    assertThat(owner[0]).isEqualTo(owner[1]).isEqualTo(owner[2]);
    assertThat(Arrays.stream(owner[0]).min().orElse(0)).isPositive();
    for (int self = 1; self <= numNodes; self++) {
      int wanted = self;
      assertThat(Arrays.stream(owner[0]).filter(sum -> sum == wanted).count())
          .isCloseTo(length / numNodes, within((long) numNodes));
    }
  }

  @Test
  void aTaskThatFailsKeepsNobodyInItsProcessWaiting() throws Exception {
    List<RingAllReduce> ring = connect(open(plain(), WAIT, 2));
    sumsAreExact(ring, 2, new int[] {3});
    CompletableFuture<Void> waiting = summing(ring.get(0), new double[9]);
    ring.get(0).fail(new IllegalStateException("no more gradients"));
    assertThatThrownBy(() -> waiting.get(10, TimeUnit.SECONDS))
        .cause()
        .isInstanceOf(AllReduceException.class)
        .hasMessageContaining("node 0 failed in all-reduce 1");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void valuesAreReadableOnTheWireOnlyWithoutEncryption(Protection protection, @TempDir Path folder)
      throws Exception {
    List<RingAllReduce> ring = open(protection.conf(folder), WAIT, 1, 1);
    int length = 100_001;
    try (RecordingProxy wire = new RecordingProxy(ring.get(1).endpoint().address())) {
      List<Address> everybody = List.of(ring.get(0).endpoint().address(), wire.address());
      ring.forEach(node -> node.connect(everybody));

      sumsAreExact(ring, 2, new int[] {length});

      // Node 0 begins by sending its own first values.
      ByteBuffer first = ByteBuffer.allocate(4 * Double.BYTES);
      new Values.Doubles(values(0, length)).write(0, first);
      String sent = wire.sent();
      assertThat(sent.length()).isGreaterThan(length * Double.BYTES);
      assertThat(sent.contains(new String(first.array(), StandardCharsets.ISO_8859_1)))
          .as("plain text on the wire")
          .isEqualTo(protection == Protection.NONE);
    }
  }

  @Test
  void aNodeThatDoesNotTakePartIsWaitedForByName() throws Exception {
    List<RingAllReduce> ring = connect(open(plain(), Duration.ofMillis(200), 1, 1, 1));
    CompletableFuture<Void> other = summing(ring.get(2), new double[9]);

    assertThatThrownBy(() -> ring.get(0).sum(new double[9]))
        .isInstanceOf(AllReduceException.class)
        .hasMessageContaining("node 0 waited 200 ms in all-reduce 0 for its predecessor, node 2");
    assertThatThrownBy(() -> other.get(20, TimeUnit.SECONDS))
        .cause()
        .hasMessageContaining("node 2 waited 200 ms in all-reduce 0 for its predecessor, node 1");
  }

  @Test
  void aNeighbourWhoseProcessIsGoneEndsTheAllReduceByName() throws Exception {
    List<RingAllReduce> ring = connect(open(plain(), WAIT, 1, 1));
    ring.get(1).close();

    assertThatThrownBy(() -> ring.get(0).sum(new double[1000]))
        .isInstanceOf(AllReduceException.class)
        .hasMessageContaining("node 0 failed in all-reduce 0")
        .satisfies(
            failure -> // its process may have gone already, or be about to go
            assertThat(failure.getMessage())
                    .containsAnyOf(
                        ring.get(1).endpoint().address().toString(), "node 1 disconnected"));
  }

  @Test
  void arraysOfDifferentLengthsAreRefused() throws Exception {
    for (int[] groups : new int[][] {{2}, {1, 1}}) {
      List<RingAllReduce> ring = connect(open(plain(), Duration.ofSeconds(5), groups));
      CompletableFuture<Void> other = summing(ring.get(1), new double[9]);

      assertThatThrownBy(() -> ring.get(0).sum(new double[10]))
          .isInstanceOf(AllReduceException.class)
          .hasMessageContaining("one node adds up");
      assertThatThrownBy(() -> other.get(20, TimeUnit.SECONDS)).isNotNull();
    }
  }

  /** Adds up arrays of each length. */
  private static void sumsAreExact(List<RingAllReduce> ring, int numNodes, int[] lengths)
      throws Exception {
    List<CompletableFuture<Void>> nodes = new ArrayList<>();
    for (int node = 0; node < numNodes; node++) {
      int self = node;
      nodes.add(
          inThread(
              () -> {
                for (int length : lengths) {
                  double[] values = values(self, length);
                  ring.get(self).sum(values);
                  double[] sum = new double[length];
                  for (int other = 0; other < numNodes; other++) {
                    double[] more = values(other, length);
                    for (int p = 0; p < length; p++) {
                      sum[p] += more[p];
                    }
                  }
                  assertThat(values).as("node %d, seed %d", self, SEED).isEqualTo(sum);
                }
                return null;
              }));
    }
    for (CompletableFuture<Void> node : nodes) {
      node.get(60, TimeUnit.SECONDS);
    }
  }

  /** Multiples of 1/4 below 2^13: sums are exact. */
  private static double[] values(int node, int length) {
    Random random = new Random(SEED + node);
    return IntStream.range(0, length).mapToDouble(p -> random.nextInt(1 << 15) / 4.0).toArray();
  }

  /** One group of nodes after the other, each with a process of its own. */
  private List<RingAllReduce> open(SparkConf conf, Duration maxWait, int... groups) {
    int numNodes = IntStream.of(groups).sum();
    List<RingAllReduce> ring = new ArrayList<>();
    for (int size : groups) {
      Map<String, Ring> process = new ConcurrentHashMap<>();
      for (int k = 0; k < size; k++) {
        ring.add(
            new RingAllReduce(
                "ring-it",
                numNodes,
                ring.size(),
                maxWait,
                process,
                handler -> Endpoint.open("ring test", 1, handler, conf, "127.0.0.1", 0)));
      }
    }
    opened.addAll(ring);
    return ring;
  }

  private static List<RingAllReduce> connect(List<RingAllReduce> ring) {
    List<Address> everybody = ring.stream().map(node -> node.endpoint().address()).toList();
    ring.forEach(node -> node.connect(everybody));
    return ring;
  }

  private static CompletableFuture<Void> summing(RingAllReduce node, double[] values) {
    return inThread(
        () -> {
          node.sum(values);
          return null;
        });
  }

  private static <T> CompletableFuture<T> inThread(Callable<T> work) {
    CompletableFuture<T> future = new CompletableFuture<>();
    new Thread(
            () -> {
              try {
                future.complete(work.call());
              } catch (Throwable e) {
                future.completeExceptionally(e);
              }
            })
        .start();
    return future;
  }
}
