package dev.triptych.gossip.exchange;

import dev.triptych.gossip.rounds.EpochReply;
import dev.triptych.gossip.rounds.EpochReply.Answer;
import dev.triptych.gossip.rounds.EpochRequest;
import dev.triptych.gossip.rounds.MembershipEpochs;
import dev.triptych.gossip.rounds.MembershipEpochs.EpochSettings;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers at the run's desk, by {@link MembershipEpochs}, who takes part from which round on. Tasks
 * ask through an {@link EpochClient}. Whoever has to wait is answered when there is something to
 * tell, or after a while with the request to ask again. Thread-safe.
 */
public final class EpochControl implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EpochControl.class);
  private static final long TICK_MILLIS = 100;
  private static final long LONGEST_SILENCE_MILLIS = 2000;

  private final String runId;
  // Guarded by this, as all that follows.
  private final MembershipEpochs epochs;
  private final List<Waiting> waiting = new ArrayList<>();
  private int numNotes;
  private final Ticker clock;

  /** Time passes for the run's tasks from now on; the desk stays the caller's. */
  public EpochControl(Desk desk, EpochSettings settings) {
    this.runId = desk.address().runId();
    this.epochs = new MembershipEpochs(settings);
    desk.answer(Tells.class, this::hear);
    this.clock = new Ticker("triptych-gossip-epochs", TICK_MILLIS, this::tick);
  }

  /** A task tells something. */
  record Tells(EpochRequest news) implements Question<EpochReply> {}

  /** Spark says that a task is gone. */
  public synchronized void lost(long life, String why) {
    epochs.lost(life, why, System.nanoTime());
    answerWaiting();
  }

  /** Looks at the epochs, while no task changes them. */
  public synchronized <T extends @Nullable Object> T read(Function<MembershipEpochs, T> reader) {
    return reader.apply(epochs);
  }

  @Override
  public void close() {
    clock.close();
  }

  private synchronized void tick() {
    epochs.tick(System.nanoTime());
    answerWaiting();
  }

  private synchronized CompletableFuture<EpochReply> hear(Tells task) {
    epochs.hear(task.news(), System.nanoTime());
    CompletableFuture<EpochReply> told =
        new CompletableFuture<EpochReply>()
            .completeOnTimeout(
                EpochReply.of(Answer.WAIT), LONGEST_SILENCE_MILLIS, TimeUnit.MILLISECONDS);
    waiting.add(new Waiting(task.news(), told));
    answerWaiting();
    return told;
  }

  private void answerWaiting() {
    waiting.removeIf(
        task -> {
          EpochReply answer = epochs.answer(task.news);
          if (answer.answer() != Answer.WAIT) {
            task.told.complete(answer);
          }
          return task.told.isDone();
        });
    List<String> notes = epochs.notes();
    for (; numNotes < notes.size(); numNotes++) {
      log.warn("run {}: {}", runId, notes.get(numNotes));
    }
  }

  private record Waiting(EpochRequest news, CompletableFuture<EpochReply> told) {}
}
