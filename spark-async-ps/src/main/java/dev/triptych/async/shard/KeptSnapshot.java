package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import java.io.IOException;

/**
 * The slice at one moment of a run. Shares its pages with the live weights as long as they agree.
 *
 * @param version updates applied
 * @param nanos on the training clock
 * @param numExamples examples whose gradients are applied
 * @param bytes through this shard so far, both directions
 * @param maxStaleness of a gradient applied so far
 */
record KeptSnapshot(
    long version,
    long nanos,
    long numExamples,
    long bytes,
    long maxStaleness,
    PagedVector weights) {
  static KeptSnapshot read(StateReader in, int length) throws IOException {
    return new KeptSnapshot(
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        PagedVector.read(in, length));
  }

  void writeTo(StateWriter out) throws IOException {
    out.putLong(version).putLong(nanos).putLong(numExamples).putLong(bytes).putLong(maxStaleness);
    weights.writeTo(out);
  }

  /** The same with weights that stay as they are when the live ones change. */
  KeptSnapshot apart() {
    return new KeptSnapshot(version, nanos, numExamples, bytes, maxStaleness, weights.snapshot());
  }

  /** Without the weights; the first {@code numPenalized} positions count in the norms. */
  SnapshotSummary summary(int numPenalized) {
    double squaredNorm = 0;
    double absoluteNorm = 0;
    for (int k = 0; k < numPenalized; k++) {
      double w = weights.get(k);
      squaredNorm += w * w;
      absoluteNorm += Math.abs(w);
    }
    return new SnapshotSummary(
        version, nanos, numExamples, bytes, maxStaleness, squaredNorm, absoluteNorm);
  }
}
