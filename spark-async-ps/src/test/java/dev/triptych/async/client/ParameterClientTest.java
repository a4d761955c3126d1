package dev.triptych.async.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ValueFormat;
import java.nio.DoubleBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What a worker makes of the answers of two shards, which have two weights and one. */
class ParameterClientTest {
  private final List<CompletableFuture<Answer>> answers = new ArrayList<>();
  private final List<Request> requests = new ArrayList<>();
  private final ParameterClient client =
      new ParameterClient(
          (shard, request, what) -> {
            requests.add(request);
            CompletableFuture<Answer> answer = new CompletableFuture<>();
            answers.add(answer);
            return answer;
          },
          new RangePartition(3, 2),
          3,
          7,
          null);

  @Test
  void aWorkerContinuesAtTheSmallestStepThatSomeShardLacks() throws Exception {
    CompletableFuture<Long> step = client.hello();
    answer(0, new Answer.Resume(RunPhase.RUNNING, 5, 0));
    assertThat(step).isNotDone();
    answer(1, new Answer.Resume(RunPhase.RUNNING, 4, 0));
    assertThat(DriverClient.join(step)).isEqualTo(4);
  }

  @Test
  void aGradientThatOnlySomeShardsHaveTakenIsOwedToTheOthersAfterTheEnd() throws Exception {
    aWorkerContinuesAtTheSmallestStepThatSomeShardLacks();
    double[] weights = new double[3];
    CompletableFuture<RunPhase> pulled = client.pull(4, null, weights);
    answer(2, weights(RunPhase.RUNNING, 9, 1));
    answer(3, weights(RunPhase.DONE, 8, 2, 3));
    assertThat(DriverClient.join(pulled)).isEqualTo(RunPhase.RUNNING);
    assertThat(weights).containsExactly(1, 2, 3);
    pulled = client.pushPull(4, 1, null, new double[3], null, weights);
    assertThat(((Request.Push) requests.get(5)).versionRead()).isEqualTo(8);
    answer(4, weights(RunPhase.DONE, 9, 1));
    answer(5, weights(RunPhase.DONE, 9, 2, 3));
    assertThat(DriverClient.join(pulled)).isEqualTo(RunPhase.DONE);
  }

  @Test
  void aCallFailsAsSoonAsOneShardRefuses() {
    CompletableFuture<Long> step = client.hello();
    answers.get(1).completeExceptionally(new ParameterServerException("a newer attempt"));
    assertThatThrownBy(() -> DriverClient.join(step))
        .isInstanceOf(ParameterServerException.class)
        .hasMessage("a newer attempt");
  }

  @Test
  void answersOfAnotherShapeFailTheCallByName() {
    CompletableFuture<RunPhase> pulled = client.pull(0, null, new double[3]);
    answer(0, weights(RunPhase.RUNNING, 0, 1, 2));
    answer(1, weights(RunPhase.RUNNING, 0, 1, 2));
    assertThatThrownBy(() -> DriverClient.join(pulled))
        .isInstanceOf(ParameterServerException.class)
        .hasMessage("shard 0 sent 2 weights, expected 1");
    CompletableFuture<Long> step = client.hello();
    answer(2, new Answer.Done());
    assertThatThrownBy(() -> DriverClient.join(step))
        .hasMessageContaining("hello of worker 3 on shard 0: unexpected answer");
  }

  private void answer(int number, Answer answer) {
    answers.get(number).complete(answer);
  }

  private static Answer weights(RunPhase progress, long version, double... values) {
    return new Answer.Weights(progress, version, DoubleBuffer.wrap(values), ValueFormat.FLOAT64);
  }
}
