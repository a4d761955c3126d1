package dev.triptych.spark;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.evaluate.Validator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hears how far a run is. Implementations return quickly and never throw. */
@FunctionalInterface
public interface ProgressListener {
  /** Hears nothing. */
  ProgressListener SILENT = (epochsDone, epochs) -> {};

  /**
   * @param epochsDone examples processed / n so far
   * @param epochs to do in all; infinite for a run that ends when it has converged
   */
  void progressed(double epochsDone, double epochs);

  /** How a run with servers stands; now and then. */
  default void observed(LiveStatus status) {}

  /**
   * The objective is known while the run goes on: the algorithm has computed it, or it was
   * evaluated to see whether a target is reached.
   */
  default void evaluated(TracePoint latest) {}

  /** Reports the latest loss on validation rows, possibly more than once. */
  default void validated(double loss) {}

  /**
   * A phase of a plan with several begins; its epochs count from zero unless L-BFGS follows its
   * warm start.
   */
  default void began(Phase phase) {}

  /**
   * Returns the validator of a run whose budget has {@linkplain
   * dev.triptych.core.training.Budget#checks checks}.
   */
  default @Nullable Validator validator() {
    return null;
  }

  /**
   * How an asynchronous run stands while it goes on.
   *
   * @param updates applied
   * @param meanStaleness of gradients applied so far
   * @param maxStaleness of gradients applied so far
   * @param shards what each has carried so far
   */
  record LiveStatus(long updates, double meanStaleness, long maxStaleness, List<Load> shards) {
    public LiveStatus {
      shards = List.copyOf(shards);
    }

    /**
     * What a shard has carried.
     *
     * @param shard 0-based
     * @param waiting pulls that wait there now
     */
    public record Load(int shard, long bytesReceived, long bytesSent, int waiting) {}
  }
}
