package dev.triptych.simulation.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.Coordinator;
import dev.triptych.async.shard.Coordinator.Command;
import dev.triptych.async.shard.Coordinator.Timeouts;
import dev.triptych.async.shard.Replica;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.simulation.Faults;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Servers, workers and a coordinator on the simulated {@link Network}, in one thread: messages are
 * late, overtake each other, are lost and repeated, connections break; servers are killed, come
 * back empty, hang, join and leave. Everything is drawn from one seed. Times are in milliseconds.
 */
final class ReplicatedCluster {
  private static final long TICK = 50;
  // The coordinator reads the simulation's milliseconds as nanoseconds.
  private static final Timeouts TIMEOUTS =
      new Timeouts(Duration.ofNanos(1000), Duration.ofNanos(400), Duration.ofNanos(6000));
  private static final long RETRY = 300;

  /** So many events are kept for a follower that does not have the state yet. */
  static final int MAX_LOG = 8 * 256;

  private static final int FIRST_SEQUENCE = -1; // that of request 1, which only pulls
  private static final Token NOBODY = new Token(-1, -1);

  final SplittableRandom random;
  final int numWorkers;
  final int numShards;
  final ShardSettings settings;
  final Map<String, Node> nodes = new TreeMap<>();
  final Coordinator coordinator;
  final List<Worker> workers = new ArrayList<>();
  final VirtualTime time = new VirtualTime();
  final Network<Runnable> network;
  final int driver;
  private final Map<Integer, String> names = new HashMap<>();
  double lossRate;

  /** Whom a reply goes to: a request of a worker. */
  record Token(int worker, long request) {}

  ReplicatedCluster(
      long seed, int numServers, int numWorkers, int numShards, int replicas, long budget) {
    random = new SplittableRandom(seed);
    Faults.Decision sometimes = (from, to, at) -> random.nextDouble() < lossRate;
    Faults.Decision rarely = (from, to, at) -> random.nextDouble() < lossRate / 10;
    network =
        new Network<>(
            time,
            new Faults(
                sometimes,
                sometimes,
                (from, to, at) -> delay(),
                (from, to, at) -> random.nextBoolean(),
                rarely));
    driver = network.join(new Driver());
    this.numWorkers = numWorkers;
    this.numShards = numShards;
    Consistency consistency =
        List.of(Consistency.bsp(), Consistency.ssp(1), Consistency.asp()).get(random.nextInt(3));
    settings =
        new ShardSettings(
            numWorkers,
            3,
            new Adam(0.9, 0.999),
            StepSize.constant(0.1),
            consistency,
            10,
            budget,
            5,
            4,
            DelayRule.none(),
            InitialWeights.zero());
    List<String> primaries = new ArrayList<>();
    for (int server = 0; server < numServers; server++) {
      start("s" + server);
    }
    for (int shard = 0; shard < numShards; shard++) {
      String name = "s" + shard % numServers;
      primaries.add(name);
      nodes
          .get(name)
          .shards
          .put(shard, new Hosted(new ShardMachine<>(settings), Replica.primary(MAX_LOG)));
    }
    coordinator = new Coordinator(primaries, replicas, TIMEOUTS, 0);
    nodes.keySet().forEach(name -> coordinator.join(name, 0));
    for (int worker = 0; worker < numWorkers; worker++) {
      workers.add(new Worker(worker));
    }
  }

  /** A server process. */
  final class Node {
    final String name;
    final Map<Integer, Hosted> shards = new TreeMap<>();
    final int address;
    boolean alive = true;
    boolean leaving;
    boolean refusesStates;
    private long hangsUntil;

    Node(String name, int address) {
      this.name = name;
      this.address = address;
    }
  }

  /** A replica with its machine. */
  static final class Hosted {
    ShardMachine<Token> machine;
    final Replica<Token, Answer> replica;

    Hosted(ShardMachine<Token> machine, Replica<Token, Answer> replica) {
      this.machine = machine;
      this.replica = replica;
    }
  }

  /** Pulls, then pushes 0, 1, 2, … to every shard, each request until it is answered. */
  final class Worker {
    final int index;
    final long[] acknowledged;
    final boolean[] waiting;
    final long[] versions;
    long sequence = FIRST_SEQUENCE;
    boolean done;
    boolean finished;
    private final int address;
    private long request;

    Worker(int index) {
      this.index = index;
      address = network.join((from, message) -> message.run());
      acknowledged = new long[numShards];
      waiting = new boolean[numShards];
      versions = new long[numShards];
    }

    void step() {
      request++;
      for (int shard = 0; shard < numShards; shard++) {
        waiting[shard] = true;
        send(shard);
      }
    }

    void send(int shard) {
      if (!waiting[shard]) {
        return;
      }
      Token token = new Token(index, request);
      Gradient gradient =
          Gradient.dense(new double[] {index + 1, sequence % 7 - 3, (sequence * 31 + index) % 5});
      Request.FromWorker request =
          sequence < 0
              ? new Request.Pull(index, 0, 0, Selection.all())
              : new Request.Push(index, 0, sequence, versions[shard], 1, gradient, Selection.all());
      String primary = coordinator.places().get(shard).primary();
      Request.FromWorker message =
          random.nextInt(50) == 0 ? new Request.Hello(index, 0, 0) : request;
      deliver(address, primary, node -> serve(node, shard, message, token));
      after(
          RETRY,
          () -> {
            if (this.request == token.request()) {
              send(shard);
            }
          });
    }

    void answered(int shard, long toRequest, Answer response) {
      if (toRequest != request || !waiting[shard]) {
        return;
      }
      if (!(response instanceof Answer.Weights weights)) {
        return; // refused or a hello: the retry asks again
      }
      acknowledged[shard] = sequence + 1;
      waiting[shard] = false;
      versions[shard] = weights.version();
      done |= weights.progress() != RunPhase.RUNNING;
      for (boolean still : waiting) {
        if (still) {
          return;
        }
      }
      sequence++;
      if (!done) {
        after(random.nextInt(1, 10), this::step);
      } else {
        finished = true;
      }
    }
  }

  // --- Servers ---

  /** A new server, or an empty one where the old one was. */
  void start(String name) {
    Node before = nodes.get(name);
    Process<Runnable> process = (from, message) -> message.run();
    int address = before == null ? network.join(process) : before.address;
    if (before != null) {
      network.restart(address, process);
    }
    names.put(address, name);
    nodes.put(name, new Node(name, address));
  }

  void kill(String name) {
    Node node = nodes.get(name);
    node.alive = false;
    network.crash(node.address);
  }

  void hang(String name, long millis) {
    Node node = nodes.get(name);
    node.hangsUntil = time.now() + millis;
    network.freeze(node.address, node.hangsUntil);
  }

  /** A server tells whoever asks that it goes, takes nothing more, and ends when it is empty. */
  void leave(String name) {
    nodes.get(name).leaving = true;
    endIfEmpty(nodes.get(name));
  }

  private void endIfEmpty(Node node) {
    if (node.leaving && node.shards.isEmpty()) {
      kill(node.name);
    }
  }

  private void serve(Node node, int shard, Request.FromWorker message, Token from) {
    Hosted hosted = node.shards.get(shard);
    if (hosted == null || hosted.replica.role() != Answer.Role.PRIMARY) {
      return;
    }
    hosted.replica.append(message, 0, time.now());
    List<ShardReply<Token>> answers = hosted.machine.take(message, 0, from, time.now());
    for (ShardReply<Token> answer : List.copyOf(answers)) {
      if (answer.to() != NOBODY && hosted.replica.mayReply(answer.to(), answer.answer())) {
        reply(node, shard, answer.to(), answer.answer());
      }
    }
    offer(node, shard);
  }

  private void reply(Node node, int shard, Token to, Answer response) {
    if (response instanceof Answer.Weights) {
      // Whatever is acknowledged now is known to every newer primary.
      long epoch = node.shards.get(shard).replica.epoch();
      for (Node other : nodes.values()) {
        Hosted newer = other.shards.get(shard);
        if (other.alive
            && newer != null
            && newer.replica.role() == Answer.Role.PRIMARY
            && newer.replica.epoch() > epoch) {
          assertThat(newer.machine.nextSequences()[to.worker()])
              .as("%s of epoch %d acknowledges beside %s", node.name, epoch, other.name)
              .isGreaterThan(to.request() + FIRST_SEQUENCE - 1);
        }
      }
    }
    Worker worker = workers.get(to.worker());
    network.send(
        node.address, worker.address, () -> worker.answered(shard, to.request(), response));
  }

  private void offer(Node node, int shard) {
    Hosted hosted = node.shards.get(shard);
    if (hosted == null) {
      return;
    }
    for (String follower : hosted.replica.followers()) {
      List<Request.Entry> entries = hosted.replica.toSend(follower, 256 * (1 + random.nextInt(4)));
      if (entries.isEmpty()) {
        continue;
      }
      long end = entries.get(entries.size() - 1).index() + 1;
      long epoch = hosted.replica.epoch();
      deliver(
          node.address,
          follower,
          backup -> {
            Hosted behind = backup.shards.get(shard);
            List<Request.Entry> fresh =
                behind == null ? null : behind.replica.offered(epoch, entries);
            if (fresh != null) {
              for (Request.Entry entry : fresh) {
                behind.replica.taken();
                behind.machine.take(entry.event(), 0, NOBODY, entry.now());
              }
            }
            long newer = behind == null ? 0 : behind.replica.epoch();
            boolean refused = behind != null && fresh == null;
            long next = behind == null ? 0 : behind.replica.nextIndex();
            deliver(
                backup.address,
                node.name,
                primary -> {
                  if (primary != node || primary.shards.get(shard) != hosted) {
                    return;
                  }
                  if (refused) {
                    hosted.replica.refused(newer);
                  } else {
                    hosted
                        .replica
                        .acknowledged(follower, next, end)
                        .forEach(r -> reply(primary, shard, r.to(), r.reply()));
                  }
                });
          });
      network.timer(
          node.address,
          time.now() + RETRY,
          () -> {
            if (hosted.replica.followers().contains(follower)) {
              hosted.replica.sendAgain(follower);
              offer(node, shard);
            }
          });
    }
  }

  private void carryOut(Command command) {
    deliver(
        driver,
        command.server(),
        node -> {
          Hosted hosted = node.shards.get(command.shard());
          boolean done = true;
          if (command.request() instanceof Request.Promote) {
            done = hosted != null && hosted.replica.promote(command.epoch());
          } else if (command.request() instanceof Request.Follow follow) {
            if (hosted != null && hosted.replica.follow(command.epoch(), follow.server())) {
              install(node, command, hosted);
            }
            done = obeyed(hosted, command);
          } else if (command.request() instanceof Request.Unfollow unfollow) {
            if (hosted != null) {
              hosted
                  .replica
                  .unfollow(command.epoch(), unfollow.server())
                  .forEach(r -> reply(node, command.shard(), r.to(), r.reply()));
            }
            done = obeyed(hosted, command);
          } else if (hosted != null && hosted.replica.epoch() <= command.epoch()) {
            node.shards.remove(command.shard());
            endIfEmpty(node);
          }
          if (done) {
            network.send(node.address, driver, () -> coordinator.done(command, time.now()));
          }
        });
  }

  /** Who is no primary (any more) carries nothing out, and its answer says so. */
  private static boolean obeyed(@Nullable Hosted hosted, Command command) {
    return hosted != null
        && hosted.replica.role() == Answer.Role.PRIMARY
        && hosted.replica.epoch() >= command.epoch();
  }

  private void install(Node node, Command command, Hosted hosted) {
    byte[] state = bytes(hosted.machine);
    long index = hosted.replica.nextIndex();
    sendState(node, command, hosted, state, index);
  }

  private void sendState(Node node, Command command, Hosted hosted, byte[] state, long index) {
    String follower = ((Request.Follow) command.request()).server();
    if (!hosted.replica.followers().contains(follower)) {
      return;
    }
    boolean[] installed = {false};
    deliver(
        node.address,
        follower,
        target -> {
          Hosted there = target.shards.get(command.shard());
          if (target.leaving && there == null) {
            return;
          }
          if (target.refusesStates) {
            deliver(
                target.address,
                node.name,
                primary -> hosted.replica.refuseState(follower, command.epoch(), "full"));
            return;
          }
          if (there == null || there.replica.epoch() < command.epoch()) {
            target.shards.put(
                command.shard(),
                new Hosted(read(settings, state), Replica.backup(MAX_LOG, command.epoch(), index)));
          }
          deliver(
              target.address,
              node.name,
              primary -> {
                if (primary == node) {
                  installed[0] = true;
                  hosted.replica.installed(follower, command.epoch());
                  offer(node, command.shard());
                }
              });
        });
    network.timer(
        node.address,
        time.now() + RETRY,
        () -> {
          if (!installed[0]) {
            sendState(node, command, hosted, state, index);
          }
        });
  }

  // --- The driver ---

  /** Is told what the servers answer, and whose connection broke or was refused. */
  private final class Driver implements Process<Runnable> {
    @Override
    public void receive(int from, Runnable message) {
      message.run();
    }

    @Override
    public void disconnected(int peer) {
      coordinator.refused(names.get(peer), time.now());
    }
  }

  private void tick() {
    for (String name : List.copyOf(nodes.keySet())) {
      ping(name);
    }
    coordinator.tick(time.now()).forEach(this::carryOut);
    after(TICK, this::tick);
  }

  private void ping(String name) {
    deliver(
        driver,
        name,
        pinged -> {
          List<Answer> answers = new ArrayList<>();
          for (int shard = 0; shard < numShards; shard++) {
            answers.add(answer(pinged, pinged.shards.get(shard)));
          }
          List<Coordinator.Place> asked = coordinator.places();
          network.send(
              pinged.address,
              driver,
              () -> {
                coordinator.join(name, time.now());
                for (int shard = 0; shard < numShards; shard++) {
                  coordinator.heard(name, shard, asked.get(shard), answers.get(shard), time.now());
                }
              });
        });
  }

  private static Answer answer(Node node, @Nullable Hosted hosted) {
    if (hosted == null) {
      Answer.Reason reason = node.leaving ? Answer.Reason.LEAVING : Answer.Reason.UNKNOWN_RUN;
      return new Answer.Rejected(reason, "not here");
    }
    return hosted.replica.state().leaving(node.leaving);
  }

  // --- The network ---

  private long delay() {
    return random.nextInt(20) == 0 ? random.nextInt(1, 200) : random.nextInt(1, 10);
  }

  private interface Delivery {
    void to(Node node);
  }

  private void deliver(int from, String name, Delivery delivery) {
    network.send(from, nodes.get(name).address, () -> delivery.to(nodes.get(name)));
  }

  void after(long delay, Runnable action) {
    time.after(delay, action);
  }

  /** Starts everybody. */
  void begin() {
    tick();
    workers.forEach(Worker::step);
  }

  /** Runs until all workers are done, or for {@code most} virtual milliseconds. */
  boolean runUntilDone(long most) {
    return runUntil(most, () -> workers.stream().allMatch(w -> w.finished) && isWhole());
  }

  boolean runUntil(long most, BooleanSupplier isOver) {
    return time.runUntil(isOver, time.now() + most);
  }

  /**
   * Whether every shard really has a primary and a backup that the coordinator knows, and has heard
   * of lately: a server that was silent for almost too long may yet be given up.
   */
  boolean isSafe() {
    for (Node node : nodes.values()) {
      if (node.alive && node.hangsUntil > time.now() - RETRY) {
        return false;
      }
    }
    for (int shard = 0; shard < numShards; shard++) {
      Coordinator.Place place = coordinator.places().get(shard);
      if (!has(place.primary(), shard, Answer.Role.PRIMARY)
          || place.backup() == null
          || !has(place.backup(), shard, Answer.Role.BACKUP)) {
        return false;
      }
    }
    return coordinator.isSettled();
  }

  /** Whether the servers really have what the coordinator believes, now that nobody works. */
  private boolean isWhole() {
    for (int shard = 0; shard < numShards; shard++) {
      Coordinator.Place place = coordinator.places().get(shard);
      if (!has(place.primary(), shard, Answer.Role.PRIMARY)
          || (place.backup() != null && !has(place.backup(), shard, Answer.Role.BACKUP))) {
        return false;
      }
    }
    return coordinator.isSettled();
  }

  /** Whether no server keeps a shard that the coordinator has given to others. */
  boolean isTidy() {
    for (Node node : nodes.values()) {
      for (int shard : node.shards.keySet()) {
        Coordinator.Place place = coordinator.places().get(shard);
        if (node.alive && !node.name.equals(place.primary()) && !node.name.equals(place.backup())) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean has(String server, int shard, Answer.Role role) {
    Node node = nodes.get(server);
    Hosted hosted = node.shards.get(shard);
    return node.alive
        && node.hangsUntil <= time.now()
        && hosted != null
        && hosted.replica.role() == role;
  }

  @Override
  public String toString() {
    StringBuilder words = new StringBuilder(coordinator.places().toString());
    for (Node node : nodes.values()) {
      words.append(" ").append(node.name).append(node.alive ? "" : " ended");
      words.append(node.leaving ? " leaving" : "");
      node.shards.forEach(
          (shard, hosted) ->
              words.append(
                  " %d:%s@%d".formatted(shard, hosted.replica.role(), hosted.replica.epoch())));
    }
    workers.forEach(worker -> words.append(worker.finished ? " done" : " at " + worker.sequence));
    return words.toString();
  }

  Hosted primaryOf(int shard) {
    return nodes.get(coordinator.places().get(shard).primary()).shards.get(shard);
  }

  static byte[] bytes(ShardMachine<Token> machine) {
    try {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      StateWriter out = new StateWriter(bytes);
      machine.writeTo(out);
      out.finish();
      return bytes.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ShardMachine<Token> read(ShardSettings settings, byte[] state) {
    try {
      StateReader in = new StateReader(new ByteArrayInputStream(state));
      ShardMachine<Token> machine = ShardMachine.read(settings, NOBODY, in);
      in.finish();
      return machine;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
