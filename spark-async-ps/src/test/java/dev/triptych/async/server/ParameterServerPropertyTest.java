package dev.triptych.async.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.codahale.metrics.MetricRegistry;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Samples;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Whatever bytes come, the server answers each request, and other runs notice nothing. */
class ParameterServerPropertyTest {
  private static final ShardId BYSTANDER = new ShardId(1, 0);
  private static final ShardSettings SMALL =
      new ShardSettings(
          1,
          2,
          new Sgd(),
          StepSize.constant(1),
          Consistency.asp(),
          10,
          100,
          1,
          4,
          DelayRule.none(),
          InitialWeights.zero());

  @Property(tries = 200, seed = "1")
  @Tag("slow")
  void randomAndDamagedBytesHarmNobody(@ForAll long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    List<ShardRequest> requests = new ArrayList<>(Samples.requests());
    requests.removeIf(asked -> asked.request() instanceof Request.Retire);
    ShardRequest open = requests.get(0);
    try (ParameterServer host = new ParameterServer(64L << 20, new MetricRegistry())) {
      assertThat(ask(host, Message.encode(open))).isInstanceOf(Answer.Done.class);
      openBystander(host);
      train(host, 0);
      List<Answered> asked = new ArrayList<>();
      for (int event = 0; event < 40; event++) {
        ByteBuffer bytes;
        if (random.nextInt(4) == 0) {
          bytes = ByteBuffer.allocate(random.nextInt(100));
          random.nextBytes(bytes.array());
        } else {
          // all but opening, closing and retiring, which would do what they say
          bytes = Message.encode(requests.get(1 + random.nextInt(requests.size() - 2)));
          for (int flips = random.nextInt(1, 4); flips > 0; flips--) {
            int position = random.nextInt(14, bytes.limit() + 1);
            if (position < bytes.limit()) {
              bytes.put(position, (byte) random.nextInt());
            } else {
              bytes.limit(random.nextInt(bytes.limit()));
              break;
            }
          }
        }
        Answered reply = new Answered();
        host.handle(bytes, reply);
        asked.add(reply);
      }
      train(host, 1);
      Request weights = new Request.FetchWeights(Request.FetchWeights.NOW, Selection.all());
      Answer.Weights current = (Answer.Weights) ask(host, Message.encode(weights.to(BYSTANDER)));
      assertThat(current.values())
          .as("seed %d", seed)
          .isEqualTo(DoubleBuffer.wrap(new double[] {-2, -4}));
      ask(host, Message.encode(new Request.CloseRun().to(open.to())));
      for (int k = 0; k < asked.size(); k++) {
        assertThat(asked.get(k).answer.handle((answer, failure) -> true))
            .as("seed %d, request %d", seed, k)
            .succeedsWithin(10, TimeUnit.SECONDS);
      }
    }
  }

  static void openBystander(ParameterServer host) throws Exception {
    assertThat(ask(host, Message.encode(new Request.OpenRun(SMALL).to(BYSTANDER))))
        .isInstanceOf(Answer.Done.class);
  }

  /** One step of the only worker of a run that is not meant. */
  static void train(ParameterServer host, long step) throws Exception {
    Request.Pull pull = new Request.Pull(0, 0, step, Selection.all());
    assertThat(ask(host, Message.encode(pull.to(BYSTANDER)))).isInstanceOf(Answer.Weights.class);
    Request.Push push =
        new Request.Push(0, 0, step, step, 1, Gradient.dense(new double[] {1, 2}), null);
    assertThat(ask(host, Message.encode(push.to(BYSTANDER)))).isInstanceOf(Answer.Accepted.class);
  }

  @Property(tries = 1, seed = "1")
  void onlyServerFunctionsAreRunByName() throws Exception {
    ShardRequest open = Samples.requests().get(0);
    try (ParameterServer host = new ParameterServer(64L << 20, new MetricRegistry())) {
      ask(host, Message.encode(open));
      for (String name : List.of("java.lang.Runtime", "com.acme.Nowhere", "", "[I")) {
        Message answer =
            ask(
                host,
                Message.encode(new Request.CallFunction(0, name, new double[0]).to(open.to())));
        assertThat(answer).isInstanceOf(Answer.Rejected.class);
        assertThat(((Answer.Rejected) answer).message()).contains(name);
      }
    }
  }

  @Property(tries = 1, seed = "1")
  void aShardThatDoesNotFitIntoMemoryIsRefused() throws Exception {
    ShardRequest open = Samples.requests().get(0);
    try (ParameterServer host = new ParameterServer(100, new MetricRegistry())) {
      assertThat(ask(host, Message.encode(open))).isInstanceOf(Answer.Rejected.class);
    }
  }

  @Property(tries = 1, seed = "1")
  void theTablesOfAHugeShardCountBeforeTheyAreAllocated() throws Exception {
    ShardRequest open = Samples.requests().get(0);
    ShardSettings settings = ((Request.OpenRun) open.request()).settings();
    // 2^31 parameters in pages of 4096: 8 MB of tables; in doubles with snapshots more than 2^64
    ShardSettings huge =
        new ShardSettings(
            settings.numWorkers(),
            Integer.MAX_VALUE - 7,
            settings.optimizer(),
            settings.stepSize(),
            settings.consistency(),
            settings.numExamples(),
            settings.budget(),
            settings.snapshotInterval(),
            (1 << 30) - 3,
            DelayRule.none(),
            InitialWeights.zero());
    ByteBuffer request = Message.encode(new Request.OpenRun(huge).to(open.to()));
    try (ParameterServer host = new ParameterServer(64L << 20, new MetricRegistry())) {
      assertThat(ask(host, request.duplicate())).isInstanceOf(Answer.Done.class);
    }
    try (ParameterServer host = new ParameterServer(4L << 20, new MetricRegistry())) {
      Message answer = ask(host, request);
      assertThat(answer).isInstanceOf(Answer.Rejected.class);
      assertThat(((Answer.Rejected) answer).message()).contains("memory");
    }
  }

  static Message ask(ParameterServer host, ByteBuffer request) throws Exception {
    Answered reply = new Answered();
    host.handle(request, reply);
    return Message.decode(reply.answer.get(10, TimeUnit.SECONDS));
  }

  /** Keeps what was answered; a second answer to one request is an error. */
  static final class Answered implements Reply {
    final CompletableFuture<ByteBuffer> answer = new CompletableFuture<>();

    @Override
    public void success(ByteBuffer response) {
      complete(answer.complete(response));
    }

    @Override
    public void failure(String message) {
      complete(answer.completeExceptionally(new IllegalStateException(message)));
    }

    private static void complete(boolean first) {
      if (!first) {
        throw new IllegalStateException("answered twice");
      }
    }
  }
}
