package dev.triptych.simulation.training;

import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.client.Shards;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.worker.MiniBatch;
import dev.triptych.async.worker.WorkerLoop;
import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at one worker: a Spark task, which runs a {@link WorkerLoop} with a {@link
 * ParameterClient} in virtual time. Requests are sent again until they are answered.
 */
final class WorkerProcess implements Process<Packet>, Shards {
  private static final long PAUSE_AFTER_CUT = 1_000_000;
  private static final long MAX_SILENCE = 30_000_000;
  private static final long MAX_WAIT = 10_000_000_000L;

  /** How an attempt ends. */
  interface End {
    void ended(WorkerProcess attempt, boolean done);
  }

  private final VirtualTime time;
  private final Network<Packet> network;
  private final int[] servers;
  private final ParameterClient client;
  private final LongFunction<MiniBatch> data;
  private final LongSupplier computeNanos;
  private final End end;
  private final int worker;
  private final int address;
  private final Map<Long, Question> questions = new HashMap<>();
  private long numQuestions;
  private @Nullable WorkerLoop loop;
  private boolean ended;

  /** A request that is not answered yet. */
  private static final class Question {
    final long ticket;
    final int server;
    final ByteBuffer bytes;
    final long deadline;
    final CompletableFuture<Answer> answer = new CompletableFuture<>();
    int numSendings;

    Question(long ticket, int server, ByteBuffer bytes, long deadline) {
      this.ticket = ticket;
      this.server = server;
      this.bytes = bytes;
      this.deadline = deadline;
    }
  }

  WorkerProcess(
      VirtualTime time,
      Network<Packet> network,
      RangePartition partition,
      int[] servers,
      int worker,
      long attempt,
      LongFunction<MiniBatch> data,
      LongSupplier computeNanos,
      End end) {
    this.time = time;
    this.network = network;
    this.servers = servers;
    this.worker = worker;
    this.data = data;
    this.computeNanos = computeNanos;
    this.end = end;
    client = new ParameterClient(this, partition, worker, attempt, null);
    address = network.join(this);
  }

  int worker() {
    return worker;
  }

  int address() {
    return address;
  }

  void start() {
    await(
        client.hello(),
        firstStep -> {
          loop = new WorkerLoop(data, firstStep, client, 0);
          loop.start();
          await(client.answer(), this::pulled);
        });
  }

  @Override
  public CompletableFuture<Answer> ask(int shard, Request request, String what) {
    ByteBuffer bytes = Message.encode(request.to(new ShardId(0, shard)));
    Question question = new Question(numQuestions++, servers[shard], bytes, time.now() + MAX_WAIT);
    questions.put(question.ticket, question);
    send(question);
    return question.answer;
  }

  private void send(Question question) {
    question.numSendings++;
    network.send(address, question.server, new Packet(question.ticket, question.bytes));
    sendAgainAfter(MAX_SILENCE, question);
  }

  private void sendAgainAfter(long pause, Question question) {
    int numSendings = question.numSendings;
    network.timer(
        address,
        time.now() + pause,
        () -> {
          if (question.answer.isDone() || question.numSendings != numSendings) {
            return;
          }
          if (time.now() < question.deadline) {
            send(question);
          } else {
            question.answer.completeExceptionally(new IllegalStateException("no answer"));
          }
        });
  }

  @Override
  public void receive(int from, Packet packet) {
    Question question = questions.get(packet.ticket());
    if (question == null || !(Message.decode(packet.bytes()) instanceof Answer answer)) {
      return; // answered before
    }
    if (!(answer instanceof Answer.Rejected rejected)) {
      questions.remove(packet.ticket());
      question.answer.complete(answer);
    } else if (rejected.reason() != Answer.Reason.SUPERSEDED) { // else a later sending counts
      questions.remove(packet.ticket());
      question.answer.completeExceptionally(new IllegalStateException(rejected.message()));
    }
  }

  @Override
  public void disconnected(int peer) {
    for (Question question : questions.values()) {
      if (question.server == peer) {
        sendAgainAfter(PAUSE_AFTER_CUT, question);
      }
    }
  }

  /** Goes on when an answer is there; an attempt that gets none ends. */
  private <A> void await(CompletableFuture<A> answer, Consumer<A> next) {
    CompletableFuture<A> unused =
        answer.whenComplete(
            (arrived, failure) ->
                network.timer(
                    address,
                    time.now(),
                    () -> {
                      if (failure == null) {
                        next.accept(arrived);
                      } else if (!ended) {
                        end(false);
                      }
                    }));
  }

  private void pulled(RunPhase phase) {
    if (phase != RunPhase.RUNNING) {
      end(true);
      return;
    }
    network.timer(address, time.now() + computeNanos.getAsLong(), this::step);
  }

  private void step() {
    WorkerLoop worker = Objects.requireNonNull(loop);
    worker.compute();
    worker.push();
    worker.prepare();
    await(client.answer(), this::pulled);
  }

  private void end(boolean done) {
    ended = true;
    end.ended(this, done);
  }
}
