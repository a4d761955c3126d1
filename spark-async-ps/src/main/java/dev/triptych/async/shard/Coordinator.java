package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.ReplicaState;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver's part of replication: who is primary of which shard. It alone changes epochs. It
 * promotes the backup of a lost primary, lets a primary go on alone whose backup is lost, gives it
 * a new one on another server if there is one, and moves shards away from servers that leave and
 * onto servers that join. One change per shard at a time.
 *
 * <p>Events in; {@link #tick} answers with commands. A command that is not confirmed is given again
 * at the next tick; servers carry out each epoch once. Not thread-safe.
 */
public final class Coordinator {
  private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

  /** Where a shard is taken from. */
  public record Place(String primary, @Nullable String backup, long epoch) {
    public List<String> servers() {
      return backup == null ? List.of(primary) : List.of(primary, backup);
    }
  }

  /** A primary that was lost and replaced. */
  public record Failover(int shard, String lost, String promoted, long nanos) {}

  private final int replicas;
  private final Timeouts timeouts;
  private final Map<String, Server> servers = new LinkedHashMap<>();
  private final List<ShardPlan> shards = new ArrayList<>();
  private final List<Failover> failovers = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();
  private int numMoves;

  /**
   * @param primaries by shard; each has the shard at epoch 0, or is promoted at epoch 1
   * @param replicas 1 or 2 in all
   */
  public Coordinator(List<String> primaries, int replicas, Timeouts timeouts, long now) {
    this.replicas = replicas;
    this.timeouts = timeouts;
    for (String primary : primaries) {
      join(primary, now);
      shards.add(new ShardPlan(shards.size(), find(primary)));
    }
  }

  /** Finds a server; what is said about an unknown one changes nothing. */
  private Server find(String name) {
    Server known = servers.get(name);
    return known == null ? new Server(name) : known;
  }

  /** A server is there; known ones stay as they are. */
  public void join(String name, long now) {
    Server server = servers.computeIfAbsent(name, Server::new);
    server.removed = false;
    if (server.lost) {
      server.lost = false; // it may only have been paused, and have to forget what it had to
      server.leaving = server.decommissioning;
      server.refused.clear();
      server.heard(now);
    }
  }

  /**
   * Whether the run could do without a server's replica of a shard: there is, or will be, another
   * one.
   */
  public boolean isReplaceable(int shardIndex, String server) {
    ShardPlan shard = shards.get(shardIndex);
    return !server.equals(shard.primary.name)
        || (shard.backup != null && shard.backup.stays())
        || shard.candidate != null
        || target(shard) != null;
  }

  /**
   * A server has answered {@link Request.ReplicaStatus}. One that says it is about to go is given
   * nothing new; what it has moves elsewhere, and a backup that nobody else can take is given up.
   *
   * @param asked where the shard was when the server was asked; if it has moved since, the answer
   *     says nothing about it
   */
  public void heard(String name, int shardIndex, Place asked, Answer answer, long now) {
    Server server = find(name);
    ShardPlan shard = shards.get(shardIndex);
    boolean wasLeaving = server.leaving;
    server.heard(now);
    server.leaving =
        server.decommissioning
            || (answer instanceof ReplicaState state
                ? state.leaving()
                : answer instanceof Rejected rejected && rejected.reason() == Reason.LEAVING);
    if (asked.equals(shard.place())) {
      if (!(answer instanceof ReplicaState state)) {
        missing(shard, server);
      } else if (state.role() == Role.DEPOSED) {
        deposed(shard, server);
      } else if (server == shard.primary && state.epoch() == shard.epoch) {
        followed(shard, state);
      } else if (server == shard.primary && state.epoch() == 0) {
        restarted(shard);
      }
    }
    if (server.leaving && !wasLeaving) {
      LOG.info("parameter server {} is leaving", name);
    }
  }

  /** Treats a server as leaving before it says so itself, which it does only on shutdown. */
  public void decommission(String name) {
    Server server = servers.computeIfAbsent(name, Server::new);
    server.decommissioning = true;
    server.leaving = true;
  }

  /** No connection to a server could be made, or it broke. */
  public void refused(String name, long now) {
    Server server = find(name);
    if (server.refusedSince == null) {
      server.refusedSince = now;
    }
  }

  /**
   * Records that a server's process is ending and will not be restarted, so no shard waits for it.
   * Until it ends it may still hand its shards over.
   */
  public void removed(String name, long now) {
    find(name).removed = true;
    refused(name, now);
  }

  /** A server has carried out a command. */
  public void done(Command command, long now) {
    if (command.request() instanceof Request.Retire) {
      find(command.server()).toForget.remove(command.shard(), command.epoch());
      return;
    }
    ShardPlan shard = shards.get(command.shard());
    if (command.equals(shard.command)) {
      shard.command = null;
      if (command.request() instanceof Request.Promote) {
        promoted(shard, find(command.server()), now);
      } else if (command.request() instanceof Request.Unfollow unfollow) {
        forget(find(unfollow.server()), shard);
      }
    }
  }

  /** What has to be done now. */
  public List<Command> tick(long now) {
    for (Server server : servers.values()) {
      if (now - server.lastAnswer > timeouts.silence().toNanos()
          || (server.refusedSince != null
              && now - server.refusedSince > timeouts.refusal().toNanos())) {
        server.lose(now);
      }
    }
    List<Command> commands = new ArrayList<>();
    for (ShardPlan shard : shards) {
      decide(shard, now);
      if (shard.command != null) {
        commands.add(shard.command);
      }
    }
    for (Server server : servers.values()) {
      if (!server.lost) {
        server.toForget.forEach(
            (shard, epoch) ->
                commands.add(new Command(shard, epoch, server.name, new Request.Retire(epoch))));
      }
    }
    return commands;
  }

  /** Where every shard is now. */
  public List<Place> places() {
    return shards.stream().map(ShardPlan::place).toList();
  }

  /** The names of all servers that are there and may have something of the run. */
  public List<String> liveServers() {
    return servers.values().stream()
        .filter(server -> !server.lost)
        .filter(server -> !server.leaving || !server.toForget.isEmpty() || load(server) > 0)
        .map(server -> server.name)
        .toList();
  }

  /** Whether every shard has the replicas that it should have, as far as there are servers. */
  public boolean isSettled() {
    return shards.stream()
        .allMatch(
            shard ->
                shard.command == null
                    && shard.candidate == null
                    && shard.replaced == null
                    && !shard.moving
                    && (replicas == 1 || shard.backup != null || target(shard) == null));
  }

  /** Primaries lost and replaced so far. */
  public List<Failover> failovers() {
    return List.copyOf(failovers);
  }

  /** Shards that have moved by plan. */
  public int numMoves() {
    return numMoves;
  }

  /** One line for each server that did not take a shard's state. */
  public List<String> refusals() {
    return List.copyOf(refusals);
  }

  /** One line for each shard that is lost for good; empty while the run can go on. */
  public List<String> failures() {
    return List.copyOf(failures);
  }

  /** A server answers, but does not have (any more) the shard that it should have. */
  private static void missing(ShardPlan shard, Server server) {
    if (server == shard.primary || server == shard.backup) {
      shard.emptied.add(server);
      server.lose(server.lastAnswer);
    }
  }

  /** A primary that was restored from its snapshot has forgotten the follower it was copying to. */
  private static void restarted(ShardPlan shard) {
    Server candidate = shard.candidate;
    if (candidate != null && shard.command == null) {
      give(shard, shard.primary, epoch -> new Request.Follow(epoch, candidate.name));
    }
  }

  /**
   * A server says that it was replaced as primary: by one that seemed lost while it took over. That
   * one is the primary now, if it comes back.
   */
  private void deposed(ShardPlan shard, Server server) {
    if (server == shard.primary && !shard.isPromoting()) {
      if (shard.abandoned == null) {
        fail(shard);
      } else {
        shard.command = null;
        replacePrimary(shard, shard.abandoned);
      }
    }
  }

  /**
   * The primary says which followers have everything that was acknowledged, and which do not take
   * the state: these are given up, and not asked for this shard again.
   */
  private void followed(ShardPlan shard, ReplicaState state) {
    Server candidate = shard.candidate;
    if (candidate == null) {
      return;
    }
    if (state.refusing().contains(candidate.name) && candidate.refused.add(shard.index)) {
      String refusal =
          "parameter server %s rejected shard %d: %s"
              .formatted(candidate.name, shard.index, state.refusal());
      refusals.add(refusal);
      LOG.warn("{}", refusal);
    }
    if (state.inSync().contains(candidate.name) && shard.command == null) {
      shard.replaced = shard.backup;
      shard.backup = candidate;
      shard.candidate = null;
    }
  }

  private void decide(ShardPlan shard, long now) {
    Command given = shard.command;
    if (shard.lacks(shard.primary)) {
      if (shard.isPromoting() && given != null && !shard.lacks(find(given.server()))) {
        return;
      }
      Server heir =
          shard.backup != null && shard.lacks(shard.backup) ? shard.replaced : shard.backup;
      if (heir != null && !shard.lacks(heir)) {
        give(shard, heir, Request.Promote::new);
      } else if (!mayReturn(shard, shard.primary, now)
          && !mayReturn(shard, shard.backup, now)
          && !mayReturn(shard, shard.replaced, now)) {
        fail(shard);
      }
    } else if (given != null) {
      if (shard.isPromoting() && shard.lacks(find(given.server()))) {
        // It may have taken over before it was lost; then the old primary will say so.
        shard.abandoned = find(given.server());
        shard.command = null;
      } else if (given.request() instanceof Request.Follow follow && find(follow.server()).lost) {
        shard.command = null;
        improve(shard);
      }
    } else {
      improve(shard);
    }
  }

  /** Whether a server may only be paused or restarting, and come back with its replica. */
  private boolean mayReturn(ShardPlan shard, @Nullable Server server, long now) {
    if (server == null || shard.emptied.contains(server)) {
      return false;
    }
    // A server that was lost just now gets a chance to answer: the driver may have been paused.
    return !server.lost
        || now - server.lostAt <= timeouts.refusal().toNanos()
        || (!server.removed && now - server.lastAnswer <= timeouts.outage().toNanos());
  }

  /**
   * The primary is there and has nothing to do: gives up who is of no use, then looks for better.
   */
  private void improve(ShardPlan shard) {
    Server useless = removeUseless(shard);
    if (useless != null) {
      unfollow(shard, useless);
    } else if (shard.moving && shard.candidate == null && shard.backup != null) {
      give(shard, shard.backup, Request.Promote::new);
    } else if (shard.candidate == null) {
      arrange(shard);
    }
  }

  /** Removes a follower that is lost, was replaced or does not take the state; null if none is. */
  private static @Nullable Server removeUseless(ShardPlan shard) {
    Server useless = null;
    if (shard.backup != null && shard.lacks(shard.backup)) {
      useless = shard.backup;
      shard.backup = shard.replaced;
      shard.replaced = null;
      shard.moving &= shard.candidate != null;
    } else if (shard.replaced != null) {
      useless = shard.replaced;
      shard.replaced = null;
    } else if (shard.candidate != null
        && (!shard.candidate.stays() || shard.candidate.refused.contains(shard.index))) {
      useless = shard.candidate; // one that leaves takes no state any more
      shard.forgetCandidate();
    }
    return useless;
  }

  private void fail(ShardPlan shard) {
    shard.command = null;
    if (!shard.failed) {
      shard.failed = true;
      failures.add(
          "parameter server %s is lost, and with it shard %d%s"
              .formatted(
                  shard.primary.name,
                  shard.index,
                  replicas > 1 ? ", whose backup is lost too or was not ready" : ""));
    }
  }

  /** Nothing is lost and nothing under way: what would be better? */
  private void arrange(ShardPlan shard) {
    Server backup = shard.backup;
    if (shard.primary.leaving && backup != null && !backup.leaving) {
      give(shard, backup, Request.Promote::new);
      return;
    }
    Server target = target(shard);
    boolean crowded = target != null && primaries(shard.primary) - primaries(target) >= 2;
    boolean moves = shard.primary.leaving || crowded;
    boolean lacksBackup = backup == null ? replicas > 1 : backup.leaving;
    if (target != null && (moves || lacksBackup)) {
      // An old backup is given up when the new one is in sync.
      shard.moving = moves;
      shard.candidate = target;
      shard.emptied.remove(target);
      target.toForget.remove(shard.index);
      give(shard, shard.primary, epoch -> new Request.Follow(epoch, target.name));
    } else if (!moves && backup != null && backup.leaving && others(shard).findAny().isEmpty()) {
      shard.backup = null;
      unfollow(shard, backup);
    }
  }

  private void promoted(ShardPlan shard, Server server, long now) {
    if (shard.silentSince != null) {
      long nanos = now - shard.silentSince;
      failovers.add(new Failover(shard.index, shard.primary.name, server.name, nanos));
      LOG.warn(
          "parameter server {} was lost; shard {} failed over to {} after {} ms",
          shard.primary.name,
          shard.index,
          server.name,
          nanos / 1_000_000);
    } else {
      numMoves++;
    }
    replacePrimary(shard, server);
  }

  /** Whoever else had something of the shard has to forget it. */
  private void replacePrimary(ShardPlan shard, Server server) {
    for (Server other :
        Arrays.asList(shard.primary, shard.replaced, shard.backup, shard.candidate)) {
      if (other != null) {
        forget(other, shard);
      }
    }
    server.toForget.remove(shard.index);
    shard.primary = server;
    shard.emptied.clear();
    shard.abandoned = null;
    shard.replaced = null;
    shard.backup = null;
    shard.forgetCandidate();
  }

  private static void forget(Server server, ShardPlan shard) {
    server.toForget.put(shard.index, shard.epoch);
  }

  private static void unfollow(ShardPlan shard, Server follower) {
    give(shard, shard.primary, epoch -> new Request.Unfollow(epoch, follower.name));
  }

  private static void give(ShardPlan shard, Server server, LongFunction<Request> request) {
    shard.silentSince = shard.lacks(shard.primary) ? shard.primary.lastAnswer : null;
    shard.epoch++;
    shard.command = new Command(shard.index, shard.epoch, server.name, request.apply(shard.epoch));
  }

  /** The servers that stay and have nothing of this shard that counts. */
  private Stream<Server> others(ShardPlan shard) {
    return servers.values().stream()
        .filter(server -> server.stays() && server != shard.primary && server != shard.backup);
  }

  /** The one of them with the fewest replicas that can take the shard now, or null. */
  private @Nullable Server target(ShardPlan shard) {
    return others(shard)
        .filter(server -> server != shard.candidate && server.refusedSince == null)
        .filter(server -> !server.refused.contains(shard.index))
        .min(Comparator.comparingInt(this::load))
        .orElse(null);
  }

  /** Shards that a server is the primary of, or will be. */
  private int primaries(Server server) {
    return (int) shards.stream().filter(shard -> server == shard.nextPrimary()).count();
  }

  private int load(Server server) {
    int numBackups =
        (int)
            shards.stream()
                .filter(shard -> server == shard.backup || server == shard.candidate)
                .count();
    return numBackups + 2 * primaries(server);
  }

  private static final class Server {
    final String name;
    // by shard: replicas of this or an older epoch are not needed any more
    final Map<Integer, Long> toForget = new LinkedHashMap<>();
    // shards whose state it did not take
    final Set<Integer> refused = new HashSet<>();
    long lastAnswer;
    @Nullable Long refusedSince;
    boolean leaving;
    boolean decommissioning;
    boolean removed;
    boolean lost = true; // until it joins
    long lostAt;

    Server(String name) {
      this.name = name;
    }

    boolean stays() {
      return !lost && !leaving;
    }

    void heard(long now) {
      lastAnswer = now;
      refusedSince = null;
    }

    void lose(long now) {
      if (!lost) {
        lost = true;
        lostAt = now;
      }
    }
  }

  private static final class ShardPlan {
    final int index;
    Server primary;
    @Nullable Server backup;
    @Nullable Server candidate;
    // the backup before, still a follower
    @Nullable Server replaced;
    // whether the candidate is to be the primary as soon as it is the backup
    boolean moving;
    boolean failed;
    // servers that answer, but have lost their replica
    final Set<Server> emptied = new HashSet<>();
    // when the lost primary that is being replaced last answered; null in a planned move
    @Nullable Long silentSince;
    // a server whose promotion was given up because it was lost
    @Nullable Server abandoned;
    long epoch = 1;
    @Nullable Command command;

    ShardPlan(int index, Server primary) {
      this.index = index;
      this.primary = primary;
    }

    /** Whether the server's replica is unavailable, for now or for good. */
    boolean lacks(Server server) {
      return server.lost || emptied.contains(server);
    }

    boolean isPromoting() {
      return command != null && command.request() instanceof Request.Promote;
    }

    /** The primary, or who is about to take over by plan. */
    @Nullable Server nextPrimary() {
      Server next = candidate == null ? backup : candidate;
      return moving ? next : primary;
    }

    Place place() {
      return new Place(primary.name, backup == null ? null : backup.name, epoch);
    }

    void forgetCandidate() {
      candidate = null;
      moving = false;
    }
  }

  /**
   * What the coordinator wants of a server.
   *
   * @param shard which shard it is about
   * @param epoch larger than that of every earlier command to the shard, but for {@link
   *     Request.Retire}
   * @param server who has to do it
   * @param request what to do: {@link Request.Promote} as a backup in sync, {@link Request.Follow}
   *     or {@link Request.Unfollow} as the primary, or {@link Request.Retire}
   */
  public record Command(int shard, long epoch, String server, Request request) {}

  /**
   * How long the coordinator waits for a server. Replacing a lost server is safe and can be quick;
   * giving up the last replica of a shard ends the run, so that takes much longer.
   *
   * @param silence a server that has not answered for longer is lost
   * @param refusal a server that refuses connections for longer is lost
   * @param outage a lost server that has not answered for longer is not expected back
   */
  public record Timeouts(Duration silence, Duration refusal, Duration outage) {
    /** Returns the timeouts of a run whose calls fail after {@code maxWait}. */
    public static Timeouts of(int replicas, Duration maxWait) {
      // Slightly less than a call's timeout, so that the run's error names the lost shard.
      Duration outage = maxWait.minusMillis(Math.min(1000, maxWait.toMillis() / 10));
      // Without a backup there is nothing to gain by giving up a slow server early.
      return replicas > 1
          ? new Timeouts(Duration.ofMillis(1500), Duration.ofMillis(500), outage)
          : new Timeouts(maxWait.dividedBy(2), Duration.ofSeconds(3), outage);
    }
  }
}
