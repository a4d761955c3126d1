package dev.triptych.gossip.rounds;

import dev.triptych.gossip.algorithm.Message;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * Collects one message per sender and round. Messages of later rounds may come before the current
 * round is complete and are kept; duplicates and messages of past rounds are ignored. A pure state
 * machine; its owner sees to it that one thread at a time uses it.
 */
public final class RoundInbox {
  /**
   * Rounds that a sender may be ahead without waiting. Neighbours that hear each other are never
   * more than one round apart.
   */
  public static final int MAX_AHEAD = 2;

  private final LongFunction<int[]> senders;
  private final Map<Long, SortedMap<Integer, Message>> pending = new HashMap<>();
  private long round;

  /**
   * @param senders who sends one message in a round, ascending; always the same for a round
   * @param firstRound the round to be collected first
   */
  public RoundInbox(LongFunction<int[]> senders, long firstRound) {
    this.senders = senders;
    this.round = firstRound;
  }

  /** The round being collected. */
  public long round() {
    return round;
  }

  /**
   * Takes a message.
   *
   * @return false if it was ignored: its round is past, or that sender's message is already there
   * @throws IllegalArgumentException if {@code sender} is none of the senders
   */
  public boolean offer(int sender, long messageRound, Message message) {
    int[] expected = senders.apply(messageRound);
    if (Arrays.binarySearch(expected, sender) < 0) {
      throw new IllegalArgumentException(
          "node " + sender + " is not among the expected senders " + Arrays.toString(expected));
    }
    return messageRound >= round && arrived(messageRound).putIfAbsent(sender, message) == null;
  }

  private SortedMap<Integer, Message> arrived(long ofRound) {
    return pending.computeIfAbsent(ofRound, key -> new TreeMap<>());
  }

  /**
   * Whether a message of this round leaves the node at most {@link #MAX_AHEAD} rounds of messages
   * to keep; else its sender has to wait.
   */
  public boolean isNear(long messageRound) {
    return messageRound - round <= MAX_AHEAD;
  }

  /** Whether every sender's message of the current round is there. */
  public boolean isComplete() {
    return arrived(round).size() == senders.apply(round).length;
  }

  /** The senders whose message of the current round has not come, ascending. */
  public int[] missing() {
    return Arrays.stream(senders.apply(round))
        .filter(sender -> !arrived(round).containsKey(sender))
        .toArray();
  }

  /**
   * The current round's messages in the order of the senders; moves on to the next round.
   *
   * @throws IllegalStateException if some are missing
   */
  public Message[] take() {
    if (!isComplete()) {
      throw new IllegalStateException(
          "round " + round + " still misses nodes " + Arrays.toString(missing()));
    }
    Message[] messages = arrived(round).values().toArray(Message[]::new);
    pending.remove(round++);
    return messages;
  }
}
