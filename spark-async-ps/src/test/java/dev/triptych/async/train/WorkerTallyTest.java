package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Timeline.Activity;
import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.serializer.JavaSerializer;
import org.apache.spark.serializer.KryoSerializer;
import org.apache.spark.serializer.Serializer;
import org.apache.spark.serializer.SerializerInstance;
import org.junit.jupiter.api.Test;
import scala.reflect.ClassTag;

class WorkerTallyTest {
  @Test
  void aTallyComesBackThroughBothOfSparksSerializers() {
    WorkerTally sent = new WorkerTally(3);
    sent.numPushes = 40;
    sent.recorder.to(Activity.COMPUTING, 5);
    sent.recorder.end(12);
    SparkConf conf = new SparkConf(false);
    for (Serializer serializer : List.of(new KryoSerializer(conf), new JavaSerializer(conf))) {
      SerializerInstance instance = serializer.newInstance();
      ClassTag<WorkerTally> tag = ClassTag.apply(WorkerTally.class);
      WorkerTally read = instance.deserialize(instance.serialize(sent, tag), tag);
      assertThat(read.numPushes).isEqualTo(40);
      assertThat(read.recorder.total(Activity.COMPUTING)).isEqualTo(7);
    }
  }
}
