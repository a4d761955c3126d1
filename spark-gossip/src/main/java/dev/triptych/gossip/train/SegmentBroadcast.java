package dev.triptych.gossip.train;

import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.worker.TaskBody;
import java.io.Serializable;
import java.nio.ByteBuffer;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import scala.reflect.ClassTag;

/**
 * Ships a segment once for all tasks. Each task is a separate job, so a closure would be broadcast
 * once per task, including any vectors in the objective. Uses Java serialization, as closures do.
 */
record SegmentBroadcast(Broadcast<byte[]> bytes) implements Serializable {
  private static final ClassTag<Segment> TAG = ClassTag.apply(Segment.class);

  static SegmentBroadcast of(JavaSparkContext spark, Segment segment) {
    ByteBuffer buffer = SparkEnv.get().closureSerializer().newInstance().serialize(segment, TAG);
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return new SegmentBroadcast(spark.broadcast(bytes));
  }

  /** Returns the body of the segment's tasks. */
  TaskBody<SegmentResult> task(DeskAddress driver) {
    return workers -> new GossipTask(read(), driver).run(workers);
  }

  private Segment read() {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return SparkEnv.get()
        .closureSerializer()
        .newInstance()
        .deserialize(ByteBuffer.wrap(bytes.value()), loader, TAG);
  }

  /** Only after all tasks have succeeded, as in {@link dev.triptych.spark.rdd.Broadcasts}. */
  void destroy() {
    bytes.destroy();
  }
}
