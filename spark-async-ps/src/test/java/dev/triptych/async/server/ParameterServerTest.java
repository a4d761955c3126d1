package dev.triptych.async.server;

import static dev.triptych.async.server.ParameterServerPropertyTest.ask;
import static org.assertj.core.api.Assertions.assertThat;

import com.codahale.metrics.MetricRegistry;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Samples;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a server keeps, and for how long. */
class ParameterServerTest {
  private static final int ROUNDS = (int) ShardOwner.LEASE.dividedBy(ShardOwner.LEASE_ROUND);
  private static final ShardRequest OPEN = Samples.requests().get(0);
  private final ParameterServer host = new ParameterServer(1 << 20, new MetricRegistry());

  @AfterEach
  void close() {
    host.close();
  }

  @Test
  void aRunIsKeptWhileItsDriverAsksAndClosedWhenItHasBeenSilentForTheWholeLease() throws Exception {
    ShardRequest question = new Request.ReplicaStatus(false).to(OPEN.to());
    ask(host, Message.encode(OPEN));
    for (int renewal = 0; renewal < 3; renewal++) {
      assertThat(ask(host, Message.encode(question))).isInstanceOf(Answer.ReplicaState.class);
      closeAbandoned(ROUNDS);
    }
    assertThat(host.numShards()).isOne();
    closeAbandoned(1);
    assertThat(host.numShards()).isZero();
    assertThat(ask(host, Message.encode(question))).isInstanceOf(Answer.Rejected.class);
  }

  @Test
  @Timeout(20)
  void aHalfReceivedStateCountsAsMemoryAndIsForgottenWhenNoFurtherPartComes() throws Exception {
    assertThat(install(1)).isInstanceOf(Answer.Done.class);
    assertThat(install(1)).as("begun again").isInstanceOf(Answer.Done.class);
    assertThat(install(2))
        .isInstanceOfSatisfying(
            Answer.Rejected.class,
            answer -> assertThat(answer.message()).contains("needs more memory"));
    closeAbandoned(ROUNDS + 1);
    awaitInstalled(2);
    ask(host, Message.encode(new Request.CloseRun().to(new ShardId(7, 2))));
    awaitInstalled(3);
  }

  @Test
  void weightsAreNotDrawnOnTheEventLoop() throws Exception {
    InitialWeights drawn =
        new InitialWeights.Drawn(1, 0, 1, 0, List.of(new InitialWeights.Range(1 << 20, 0.1)));
    ShardSettings settings = ((Request.OpenRun) OPEN.request()).settings();
    ShardRequest open = new Request.OpenRun(settings.with(settings.length(), drawn)).to(OPEN.to());
    ParameterServerPropertyTest.Answered first = new ParameterServerPropertyTest.Answered();
    Thread[] answering = new Thread[1];
    var seen = first.answer.thenRun(() -> answering[0] = Thread.currentThread());
    ParameterServerPropertyTest.Answered repeated = new ParameterServerPropertyTest.Answered();
    synchronized (host) { // so the first cannot be done before the second comes
      host.handle(Message.encode(open), first);
      host.handle(Message.encode(open), repeated);
    }
    seen.get(10, TimeUnit.SECONDS);
    assertThat(answering[0]).isNotSameAs(Thread.currentThread());
    assertThat(Message.decode(repeated.answer.get(10, TimeUnit.SECONDS)))
        .isInstanceOf(Answer.Done.class);
    assertThat(host.numShards()).isOne();
  }

  @Test
  void aServerThatCameBackTakesTheNewStateInPlaceOfItsOldCopy() throws Exception {
    ShardSettings settings = settings(40_000);
    ShardState.Parts state = new ShardState(settings).copy();
    for (int epoch = 1; epoch <= 2; epoch++) {
      ShardRequest install =
          new Request.Install(epoch, 0, state.total(), state.part(0)).to(OPEN.to());
      Message answer = ask(host, Message.encode(install));
      while (answer instanceof Answer.Rejected old && old.reason() == Reason.OUT_OF_ORDER) {
        answer = ask(host, Message.encode(install)); // as a primary does
      }
      assertThat(answer).as("epoch %d", epoch).isInstanceOf(Answer.Done.class);
    }
    assertThat(host.numShards()).isOne();
  }

  @Test
  @Timeout(20)
  void othersAreServedWhileAShardIsOpenedThatNearlyFillsTheServer() throws Exception {
    ParameterServerPropertyTest.openBystander(host);
    ShardId id = new ShardId(7, 424_242);
    ParameterServerPropertyTest.Answered opened = new ParameterServerPropertyTest.Answered();
    synchronized (host) { // so the shard has its owner, but is not registered yet
      host.handle(Message.encode(new Request.OpenRun(settings(80_000)).to(id)), opened);
      while (Thread.getAllStackTraces().keySet().stream()
          .noneMatch(thread -> thread.getName().equals("triptych-shard-" + id.shard()))) {
        Thread.onSpinWait();
      }
      ParameterServerPropertyTest.train(host, 0);
    }
    assertThat(Message.decode(opened.answer.get(10, TimeUnit.SECONDS)))
        .isInstanceOf(Answer.Done.class);
  }

  private static ShardSettings settings(int length) {
    return new ShardSettings(
        1,
        length,
        new Sgd(),
        StepSize.constant(1),
        Consistency.asp(),
        10,
        100,
        1,
        4,
        DelayRule.none(),
        new InitialWeights.Drawn(1, 0, 1, 0, List.of(new InitialWeights.Range(length, 0.1))));
  }

  private void closeAbandoned(int rounds) {
    for (int round = 0; round < rounds; round++) {
      host.closeAbandoned();
    }
  }

  /** Memory is free when the owner of the shard that had it has ended. */
  private void awaitInstalled(int shard) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> install(shard) instanceof Answer.Done);
  }

  /** The first 400 of 700 KB of a state. */
  private Message install(int shard) throws Exception {
    byte[] part = new byte[400 << 10];
    return ask(
        host, Message.encode(new Request.Install(1, 0, 700 << 10, part).to(new ShardId(7, shard))));
  }
}
