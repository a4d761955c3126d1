package dev.triptych.async.train;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.spark.evaluate.ValidationRows.WeightSource;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The final weights of a run that are still on its servers. May travel to a task and be read there,
 * as long as the {@link AsyncSettings.WeightsSink} that got them has not returned.
 *
 * @param version of a snapshot that every shard has kept
 * @param maxWait bound of every call to a server
 */
public record ServedWeights(RunLocation location, long version, Duration maxWait)
    implements WeightSource {

  /** Length of the weight vector. */
  public int numParameters() {
    return location.numParameters();
  }

  @Override
  public double[] read(int[] parameters) throws InterruptedException {
    try (Endpoint endpoint = Endpoint.open("reader of weights")) {
      return new DriverClient(endpoint, location, maxWait).weights(version, parameters);
    }
  }

  /**
   * Asks the servers for all weights, part by part, and keeps those that are not zero. Blocks
   * within the run's bounds.
   */
  public SparseWeights read() throws InterruptedException {
    IntStream.Builder indices = IntStream.builder();
    DoubleStream.Builder values = DoubleStream.builder();
    try (Endpoint endpoint = Endpoint.open("reader of weights")) {
      DriverClient client = new DriverClient(endpoint, location, maxWait);
      for (long from = 0; from < numParameters(); from += DriverClient.MAX_KEYS) {
        int end = (int) Math.min(numParameters(), from + DriverClient.MAX_KEYS);
        int[] keys = IntStream.range((int) from, end).toArray();
        double[] part = client.weights(version, keys);
        for (int k = 0; k < part.length; k++) {
          if (part[k] != 0) {
            indices.add(keys[k]);
            values.add(part[k]);
          }
        }
      }
    }
    return new SparseWeights(indices.build().toArray(), values.build().toArray());
  }
}
