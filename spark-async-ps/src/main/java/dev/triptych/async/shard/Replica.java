package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer.ReplicaState;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Request.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One server's replica of one shard: primary or backup. State machine replication (Schneider,
 * 1990): the shard's machine is deterministic, so a backup is the same machine fed the same events
 * in the same order.
 *
 * <p>The primary numbers its events, keeps those that a follower still lacks, and withholds every
 * reply until all followers that count have acknowledged everything before it. So what a worker has
 * been told survives the primary. Only the coordinator changes roles, each time with a larger
 * epoch; a backup refuses events of an older epoch, and a primary that is refused has been deposed:
 * it can never acknowledge anything again.
 *
 * <p>A new follower counts as soon as it has the state: from then on replies wait for it, and once
 * it has everything up to that moment it is in sync and may be promoted. While it is still being
 * sent the state, the events that it will need are kept, up to a bound: then replies are withheld
 * too, so that whoever sends waits.
 *
 * <p>Not thread-safe.
 *
 * @param <T> names the party that a reply goes to
 * @param <R> a reply, ready to send
 */
public final class Replica<T, R> {
  /** About what an event takes beside its numbers. */
  private static final int EVENT_BYTES = 256;

  /**
   * A reply that waits or has waited.
   *
   * @param index all events before it must be acknowledged
   */
  public record Withheld<T, R>(long index, T to, R reply) {}

  private final long maxLogBytes;
  private final ArrayDeque<Entry> log = new ArrayDeque<>();
  private final ArrayDeque<Withheld<T, R>> withheld = new ArrayDeque<>();
  private final Map<String, Follower> followers = new LinkedHashMap<>();
  private Role role;
  private long epoch;
  private long nextIndex;
  private long logBytes;
  private String refusal = "";

  private Replica(long maxLogBytes, Role role, long epoch, long nextIndex) {
    this.maxLogBytes = maxLogBytes;
    this.role = role;
    this.epoch = epoch;
    this.nextIndex = nextIndex;
  }

  /**
   * The first replica of a shard, without followers, at epoch 0.
   *
   * @param maxLogBytes of events that are kept for followers before replies wait
   */
  public static <T, R> Replica<T, R> primary(long maxLogBytes) {
    return new Replica<>(maxLogBytes, Role.PRIMARY, 0, 0);
  }

  /** A backup whose machine has taken the events before {@code nextIndex}. */
  public static <T, R> Replica<T, R> backup(long maxLogBytes, long epoch, long nextIndex) {
    return new Replica<>(maxLogBytes, Role.BACKUP, epoch, nextIndex);
  }

  public Role role() {
    return role;
  }

  /** Of the last change by the coordinator that is known here. */
  public long epoch() {
    return epoch;
  }

  /** Number of events that the machine has taken. */
  public long nextIndex() {
    return nextIndex;
  }

  // --- The primary ---

  /**
   * The primary's machine is about to take an event; replies that follow belong to it.
   *
   * @param numBytes of the event as it came in
   */
  public void append(Request.Event event, int numBytes, long now) {
    if (!followers.isEmpty()) {
      Entry entry = new Entry(nextIndex, now, numBytes, event.exact());
      log.add(entry);
      logBytes += bytesOf(entry);
    }
    nextIndex++;
  }

  private static long bytesOf(Entry entry) {
    return EVENT_BYTES + entry.numBytes();
  }

  /**
   * A reply of the last event.
   *
   * @return whether it may go out at once; else it comes back from {@link #acknowledged} or {@link
   *     #unfollow}, or its party from {@link #refused}
   */
  public boolean mayReply(T to, R reply) {
    if (withheld.isEmpty() && acknowledgedByAll() >= nextIndex && !isFull()) {
      return true;
    }
    withheld.add(new Withheld<>(nextIndex, to, reply));
    return false;
  }

  /**
   * The coordinator wants a server to get the state as of now and all events from here on.
   *
   * @return whether the state has to be sent; false for a command that was carried out before
   */
  public boolean follow(long newEpoch, String server) {
    if (role != Role.PRIMARY || newEpoch <= epoch) {
      return false;
    }
    epoch = newEpoch;
    followers.put(server, new Follower(nextIndex, newEpoch));
    return true;
  }

  /**
   * Whether the server still has to get the state that {@link #follow} of this epoch began with: it
   * may have been given up since, and have become a follower anew.
   */
  public boolean needsState(String server, long followEpoch) {
    Follower follower = followers.get(server);
    return follower != null && follower.followEpoch == followEpoch && !follower.counts;
  }

  /** The server has the state that {@link #follow} of this epoch began with. */
  public void installed(String server, long followEpoch) {
    Follower follower = followers.get(server);
    if (follower != null && needsState(server, followEpoch)) {
      follower.counts = true;
      follower.inSyncFrom = nextIndex;
    }
  }

  /** The server does not take the state; the coordinator is to give it up. */
  public void refuseState(String server, long followEpoch, String why) {
    Follower follower = followers.get(server);
    if (follower != null && needsState(server, followEpoch)) {
      follower.refuses = true;
      refusal = why;
    }
  }

  /**
   * The coordinator has given up a follower: nobody waits for it any more.
   *
   * @return the replies that may go out now
   */
  public List<Withheld<T, R>> unfollow(long newEpoch, String server) {
    if (role != Role.PRIMARY || newEpoch <= epoch) {
      return List.of();
    }
    epoch = newEpoch;
    followers.remove(server);
    return release();
  }

  /** The names of all followers. */
  public List<String> followers() {
    return List.copyOf(followers.keySet());
  }

  /** Returns what the coordinator needs to know of a server that stays. */
  public ReplicaState state() {
    // A follower in sync has everything that was ever acknowledged, and may be promoted.
    List<String> inSync = followers(each -> each.counts && each.acknowledged >= each.inSyncFrom);
    return new ReplicaState(role, epoch, inSync, followers(each -> each.refuses), refusal, false);
  }

  private List<String> followers(Predicate<Follower> wanted) {
    return followers.keySet().stream().filter(name -> wanted.test(followers.get(name))).toList();
  }

  /**
   * Events that have not been sent to a follower yet; they count as sent from now on.
   *
   * @param maxBytes about so much at a time, but at least one event
   */
  public List<Entry> toSend(String server, long maxBytes) {
    Follower follower = followers.get(server);
    if (follower == null || !follower.counts || follower.sent >= nextIndex) {
      return List.of();
    }
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (Entry entry : log) {
      if (entry.index() >= follower.sent && bytes < maxBytes) {
        entries.add(entry);
        bytes += bytesOf(entry);
      }
    }
    follower.sent += entries.size();
    return entries;
  }

  /** What was sent may be lost: it is sent again from the last acknowledgement. */
  public void sendAgain(String server) {
    Follower follower = followers.get(server);
    if (follower != null) {
      follower.sent = follower.acknowledged;
    }
  }

  /**
   * A follower has every event before {@code next}.
   *
   * @param sentUpTo end of the batch that it answers; sent again if some of it was not taken
   * @return the replies that may go out now, in the order in which they were given
   */
  public List<Withheld<T, R>> acknowledged(String server, long next, long sentUpTo) {
    Follower follower = followers.get(server);
    if (follower == null || role != Role.PRIMARY) {
      return List.of();
    }
    follower.acknowledged = Math.max(follower.acknowledged, Math.min(next, nextIndex));
    follower.sent =
        next < sentUpTo ? follower.acknowledged : Math.max(follower.sent, follower.acknowledged);
    return release();
  }

  /**
   * A server did not take events. If it is of a newer epoch, this is no primary any more; else it
   * answers an old message.
   *
   * @return whoever waits for a reply and must ask the new primary now
   */
  public List<Withheld<T, R>> refused(long otherEpoch) {
    if (role != Role.PRIMARY || otherEpoch <= epoch) {
      return List.of();
    }
    role = Role.DEPOSED;
    List<Withheld<T, R>> waiting = List.copyOf(withheld);
    withheld.clear();
    followers.clear();
    log.clear();
    logBytes = 0;
    return waiting;
  }

  // --- The backup ---

  /**
   * Events of a primary come in.
   *
   * @return those that the machine has to take now, each announced by {@link #taken}; null if the
   *     sender is no primary any more
   */
  public @Nullable List<Entry> offered(long primaryEpoch, List<Entry> entries) {
    if (role != Role.BACKUP || primaryEpoch < epoch) {
      return null;
    }
    epoch = primaryEpoch;
    List<Entry> fresh = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.index() == nextIndex + fresh.size()) {
        fresh.add(entry);
      }
    }
    return fresh;
  }

  /** The backup's machine takes the next event. */
  public void taken() {
    nextIndex++;
  }

  /**
   * The coordinator makes this backup the primary, or repeats it with a newer epoch, because it
   * took this server for lost before it had heard that it is the primary already.
   *
   * @return whether it is primary of that epoch now
   */
  public boolean promote(long newEpoch) {
    if (role != Role.DEPOSED && newEpoch > epoch) {
      role = Role.PRIMARY;
      epoch = newEpoch;
    }
    return role == Role.PRIMARY && epoch >= newEpoch;
  }

  private long acknowledgedByAll() {
    long least = Long.MAX_VALUE;
    for (Follower follower : followers.values()) {
      if (follower.counts) {
        least = Math.min(least, follower.acknowledged);
      }
    }
    return least;
  }

  /** Whether a follower is still being sent the state and too many events wait for it. */
  private boolean isFull() {
    return logBytes > maxLogBytes
        && followers.values().stream().anyMatch(follower -> !follower.counts);
  }

  private List<Withheld<T, R>> release() {
    long needed = Long.MAX_VALUE;
    for (Follower follower : followers.values()) {
      needed = Math.min(needed, follower.acknowledged);
    }
    while (!log.isEmpty() && log.element().index() < needed) {
      logBytes -= bytesOf(log.remove());
    }
    long upTo = isFull() ? -1 : acknowledgedByAll();
    List<Withheld<T, R>> released = new ArrayList<>();
    while (!withheld.isEmpty() && withheld.element().index() <= upTo) {
      released.add(withheld.remove());
    }
    return released;
  }

  private static final class Follower {
    final long followEpoch;
    long sent;
    long acknowledged;
    boolean counts;
    boolean refuses;
    long inSyncFrom;

    Follower(long nextIndex, long followEpoch) {
      this.followEpoch = followEpoch;
      sent = nextIndex;
      acknowledged = nextIndex;
    }
  }
}
