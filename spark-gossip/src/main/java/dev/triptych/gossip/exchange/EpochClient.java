package dev.triptych.gossip.exchange;

import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochReply;
import dev.triptych.gossip.rounds.EpochReply.Answer;
import dev.triptych.gossip.rounds.EpochRequest;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.worker.TaskWait;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A task's side of {@link EpochControl}. From its opening on it tells the driver ten times a second
 * that the task is alive and how far its nodes are, on a small thread of its own. One thread
 * arrives, is ready, complains and stops.
 */
public final class EpochClient implements AutoCloseable {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);
  private static final long ALIVE_MILLIS = 100;

  private final DeskAddress desk;
  private final long life;
  private final int[] nodes;
  private final Supplier<long[]> sentRounds;
  private final Endpoint endpoint;
  private final Ticker signsOfLife;
  private volatile int epoch;
  private volatile @Nullable Runnable halt;
  private boolean finished;

  /**
   * The client of one task.
   *
   * @param desk of the run's {@link EpochControl}
   * @param endpoint to ask from; stays the caller's
   * @param life the task's number, larger than those of tasks that Spark started before
   * @param nodes hosted by this task
   * @param sentRounds the last round whose message each of them has sent; thread-safe
   */
  public EpochClient(
      DeskAddress desk, Endpoint endpoint, long life, int[] nodes, Supplier<long[]> sentRounds) {
    this.desk = desk;
    this.endpoint = endpoint;
    this.life = life;
    this.nodes = nodes;
    this.sentRounds = sentRounds;
    this.signsOfLife = new Ticker("triptych-gossip-alive", ALIVE_MILLIS, this::tellAlive);
  }

  /**
   * Waits for the next epoch; the driver bounds the wait.
   *
   * @param rounds that the nodes have done, by position
   * @return null if there is none
   * @throws dev.triptych.spark.transport.TransportException if the driver refuses or cannot be
   *     reached
   */
  public @Nullable Epoch arrive(long[] rounds) throws InterruptedException {
    EpochReply told = tell(new EpochRequest.Arrived(life, epoch, nodes, rounds));
    Epoch next = told.epoch();
    if (next == null) {
      finished = told.stopReason().isEmpty();
    } else {
      epoch = next.number();
    }
    return next;
  }

  /**
   * Waits until all members are ready for the epoch.
   *
   * @param exchange where other tasks reach this one
   * @param whenOver called by another thread, once or more, when the epoch that begins is over
   * @return where the members are, or null if the epoch is over before it has begun
   */
  public @Nullable Map<Integer, Address> ready(Address exchange, Runnable whenOver)
      throws InterruptedException {
    EpochReply told = tell(new EpochRequest.Ready(life, epoch, exchange.toString()));
    Epoch begun = told.epoch();
    if (begun == null) {
      return null;
    }
    halt = whenOver;
    Map<Integer, Address> members = new TreeMap<>();
    for (int k = 0; k < begun.members().size(); k++) {
      members.put(begun.members().get(k), Address.parse(told.addresses().get(k)));
    }
    return members;
  }

  /** A node has waited too long in this epoch, which is over with that. */
  public void complain(Complaint complaint) throws InterruptedException {
    tell(new EpochRequest.Complains(life, epoch, complaint));
  }

  /** The run cannot go on; there will be no further epoch. */
  public void stop(String reason) throws InterruptedException {
    tell(new EpochRequest.Stops(life, epoch, reason));
  }

  /** Whether {@link #arrive} has returned null because all rounds are done. */
  public boolean isFinished() {
    return finished;
  }

  @Override
  public void close() {
    signsOfLife.close();
  }

  private void tellAlive() throws InterruptedException {
    int current = epoch;
    EpochReply told;
    try {
      told = tell(new EpochRequest.Alive(life, current, sentRounds.get()));
    } catch (ConnectionLostException e) {
      // The driver closes its desk when a run is cancelled. Any other loss fails the next arrival.
      return;
    }
    Runnable halting = halt;
    if (told.answer() != Answer.GO && halting != null && current == epoch) {
      halting.run();
    }
  }

  private EpochReply tell(EpochRequest news) throws InterruptedException {
    String what = "news of nodes " + Arrays.toString(nodes);
    EpochReply told;
    do {
      told =
          TaskWait.forValue(desk.ask(endpoint, what, new EpochControl.Tells(news), REPLY_TIMEOUT));
    } while (told.answer() == Answer.WAIT);
    return told;
  }
}
