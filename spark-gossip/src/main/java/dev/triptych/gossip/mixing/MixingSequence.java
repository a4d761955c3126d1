package dev.triptych.gossip.mixing;

import static dev.triptych.core.Arguments.check;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.gossip.topology.Topology;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The averaging weights of every round: W(0), W(1), …, W(T−1) and then again from the start. A
 * fixed graph is a sequence of one matrix; a time-varying one has T of them. Immutable and
 * thread-safe.
 */
public final class MixingSequence implements Serializable {
  private static final long serialVersionUID = 1L;

  /** What counts as exactly the mean in double precision. */
  public static final double EXACT = 1e-12;

  private static final int MAX_PERIOD = 10_000;

  private final String rule;
  private final MixingMatrix[] rounds;

  private MixingSequence(String rule, MixingMatrix... rounds) {
    this.rule = rule;
    this.rounds = rounds;
  }

  /** The same weights in every round. */
  public static MixingSequence constant(MixingMatrix mixing) {
    return new MixingSequence(mixing.rule(), mixing);
  }

  /**
   * The weights of round t are {@code rounds.get(t mod T)}.
   *
   * @param rounds at least one, all on the same nodes; with more than one, every node counts itself
   *     in every round, so that a connected union of the rounds' graphs is never periodic
   * @throws IllegalArgumentException if they do not fit together
   */
  public static MixingSequence periodic(List<MixingMatrix> rounds) {
    check(!rounds.isEmpty(), "a sequence needs at least one mixing matrix");
    for (MixingMatrix mixing : rounds) {
      check(mixing.numNodes() == rounds.get(0).numNodes(), "the rounds' matrices differ in size");
      check(
          rounds.size() == 1 || mixing.countsEveryNodeItself(),
          "some node lacks a self-loop in some round");
    }
    return new MixingSequence(rounds.get(0).rule(), rounds.toArray(MixingMatrix[]::new));
  }

  /**
   * The same weights in every {@code every}-th round, none in between: {@code every} steps for each
   * exchange (Wang, Joshi 2018, cooperative SGD).
   *
   * @param every at least 1
   * @throws InvalidInputException if some node does not count itself in some round
   */
  public MixingSequence withLocalSteps(int every) {
    if (every == 1) {
      return this;
    }
    MixingMatrix none = new RoundWeights(numNodes()).withRest().build("local step");
    MixingMatrix[] all = new MixingMatrix[Math.multiplyExact(period(), every)];
    Arrays.setAll(all, t -> (t + 1) % every == 0 ? at(t / every) : none);
    return new MixingSequence(rule + ", " + every + " local steps", selfCounting(all));
  }

  /**
   * The same weights, but in every {@code every}-th round all nodes take the mean of all:
   * Gossip-PGA (Chen et al. 2021). That round's messages are those of the complete graph.
   *
   * @param every at least 1
   * @throws InvalidInputException if some node does not count itself in some round, or the weights
   *     would repeat after more than 10,000 rounds
   */
  public MixingSequence withGlobalAverage(int every) {
    long length = every;
    while (length % period() != 0) {
      length += every;
    }
    if (length > MAX_PERIOD) {
      throw new InvalidInputException(
          "a global average every %d rounds of weights that repeat every %d rounds: expected at most"
                  .formatted(every, period())
              + " %d rounds until both repeat, these need %d".formatted(MAX_PERIOD, length));
    }
    RoundWeights equal = new RoundWeights(numNodes());
    for (int i = 0; i < numNodes(); i++) {
      for (int j = 0; j < numNodes(); j++) {
        equal.hear(i, j, 1.0 / numNodes());
      }
    }
    MixingMatrix mean = equal.build("global average");
    MixingMatrix[] all = new MixingMatrix[(int) length];
    Arrays.setAll(all, t -> (t + 1) % every == 0 ? mean : at(t));
    return new MixingSequence(
        rule + ", global average every " + every + " rounds", selfCounting(all));
  }

  private static MixingMatrix[] selfCounting(MixingMatrix... rounds) {
    for (MixingMatrix mixing : rounds) {
      require(
          mixing.countsEveryNodeItself(),
          "%s weights: expected every node to have a self-loop in every round",
          mixing.rule());
    }
    return rounds;
  }

  /** Returns the weights that are left to some of the nodes; the others keep their values. */
  public MixingSequence among(List<Integer> members) {
    boolean[] present = new boolean[numNodes()];
    members.forEach(member -> present[member] = true);
    return SurvivingMixing.of(this, present);
  }

  /** Tells sequences of other weights apart: a CRC32C of all of them, in hexadecimal. */
  public String checksum() {
    CRC32C checksum = new CRC32C();
    ByteBuffer entry = ByteBuffer.allocate(Integer.BYTES + Double.BYTES);
    for (MixingMatrix round : rounds) {
      for (int i = 0; i < numNodes(); i++) {
        for (int k = 0; k < round.sources(i).length; k++) {
          entry.clear().putInt(round.sources(i)[k]).putDouble(round.weights(i)[k]);
          checksum.update(entry.flip());
        }
        checksum.update(i);
      }
    }
    return "%08x".formatted(checksum.getValue());
  }

  /** T, the number of rounds after which the weights repeat. */
  public int period() {
    return rounds.length;
  }

  /** Whether the weights change from round to round. */
  public boolean isTimeVarying() {
    return rounds.length > 1;
  }

  /** W(round mod T). */
  public MixingMatrix at(long round) {
    return rounds[(int) Math.floorMod(round, (long) rounds.length)];
  }

  /** n. */
  public int numNodes() {
    return rounds[0].numNodes();
  }

  /** Name of the rule that gave the weights. */
  public String rule() {
    return rule;
  }

  /** Whether every round's matrix is symmetric. */
  public boolean isSymmetric() {
    return Arrays.stream(rounds).distinct().allMatch(MixingMatrix::isSymmetric);
  }

  /** By node, whom it ever listens to, itself included where it does; do not change. */
  public int[][] sources() {
    int[][] sources = new int[numNodes()][];
    Arrays.setAll(
        sources,
        i ->
            isTimeVarying()
                ? Arrays.stream(rounds)
                    .distinct()
                    .flatMapToInt(round -> Arrays.stream(round.sources(i)))
                    .sorted()
                    .distinct()
                    .toArray()
                : rounds[0].sources(i));
    return sources;
  }

  /** Who ever hears whom: an edge j → i wherever some round has w_ij ≠ 0. */
  public Topology union(String name) {
    int[][] senders = sources();
    Arrays.setAll(senders, i -> Arrays.stream(senders[i]).filter(j -> j != i).toArray());
    return Topology.of(name, senders).reversed();
  }

  /** Most nodes that one node sends to in one round. */
  public int maxDegree() {
    return Arrays.stream(rounds)
        .distinct()
        .mapToInt(round -> Arrays.stream(round.numReceivers()).max().orElse(0))
        .max()
        .orElse(0);
  }

  /** Most messages that all nodes together send in one round. */
  public long maxMessages() {
    return Arrays.stream(rounds)
        .distinct()
        .mapToLong(round -> Arrays.stream(round.numReceivers()).asLongStream().sum())
        .max()
        .orElse(0);
  }

  /**
   * How much one round shrinks the distance to consensus in the long run: ρ of a fixed graph, and
   * the T-th root of the ρ of W(T−1)⋯W(0) of a time-varying one. Zero if a period is exactly the
   * mean.
   */
  public double secondEigenvalue() {
    if (!isTimeVarying()) {
      return rounds[0].secondEigenvalue();
    }
    if (exactAfter() > 0) {
      return 0;
    }
    double ofPeriod = Spectrum.secondModulus(numNodes(), this::multiply, this::multiplyTransposed);
    return Math.pow(ofPeriod, 1.0 / period());
  }

  /** The smallest eigenvalue where all are real and the weights never change, else null. */
  public @Nullable Double smallestEigenvalue() {
    return isTimeVarying() || !isSymmetric() ? null : (Double) rounds[0].smallestEigenvalue();
  }

  /** y ← W(T−1)⋯W(0)x. */
  private void multiply(double[] x, double[] y) {
    System.arraycopy(x, 0, y, 0, x.length);
    for (MixingMatrix round : rounds) {
      round.multiply(y.clone(), y);
    }
  }

  /** y ← (W(T−1)⋯W(0))ᵀx. */
  private void multiplyTransposed(double[] x, double[] y) {
    System.arraycopy(x, 0, y, 0, x.length);
    for (int t = period() - 1; t >= 0; t--) {
      rounds[t].multiplyTransposed(y.clone(), y);
    }
  }

  /**
   * After how many rounds from the start, T at most, every node holds exactly the mean, that is to
   * {@link #EXACT} of the distance at the start; 0 if it does not.
   */
  public int exactAfter() {
    // A random start lies on no subspace that some rounds happen to average well.
    double[] x = Spectrum.start(numNodes());
    double[] y = new double[x.length];
    for (int t = 0; t < period(); t++) {
      rounds[t].multiply(x, y);
      double[] swap = x;
      x = y;
      y = swap;
      if (Math.sqrt(Spectrum.dot(x, x)) <= EXACT) {
        return t + 1;
      }
    }
    return 0;
  }
}
