package io.castellan.server.kafka.raft.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import io.castellan.server.kafka.controller.core.LinkFault;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import io.castellan.server.simulation.DiscreteEventSimulation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Raft nodes on simulated disks and a simulated network, checked by {@link RaftInvariants}. */
final class SimulatedQuorum {
  static final int FETCH_TIMEOUT_MS = 2000;
  static final int MAX_DELAY_MS = 1500;
  private static final int REQUEST_TIMEOUT_MS = 2500;
  private static final String LISTENER = "CONTROLLER";
  private static final RaftResponse LOST = RaftResponse.of(ErrorCode.NETWORK_EXCEPTION, Flag.EMPTY);

  /** Thrown by a disk whose node dies in the middle of a step. */
  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Thrown by a disk that is full. */
  private static final class DiskFull extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** A host, whose port is its node id. */
  final class Member {
    final int id;
    MemoryStorage disk;
    ReplicaKey key;
    @Nullable RaftNode node;

    /** Whether it answers pre-votes as Apache Kafka 3.x does. */
    boolean lacksPreVote;

    boolean crashAtNextFsync;
    long diskFullUntilMs;

    /** Until then the process is suspended, and its events wait. */
    long frozenUntilMs;

    /** Fail the requests that this process has received and not answered. */
    private final List<Runnable> resets = new ArrayList<>();

    private boolean pollQueued;
    private long timerMs = RaftNode.NEVER;

    Member(int id, QuorumMembership formatted) {
      this.id = id;
      this.key = new ReplicaKey(id, new Uuid(7, id));
      this.disk = newDisk(formatted);
    }

    RaftNode running() {
      return requireNonNull(node);
    }

    void start() {
      if (node != null) {
        return;
      }
      sim.trace(id + " starts");
      disk.beforeFsync =
          () -> {
            if (crashAtNextFsync) {
              throw new Crash();
            }
            if (sim.nowMs() < diskFullUntilMs) {
              throw new DiskFull();
            }
          };
      RaftNode[] self = new RaftNode[1];
      self[0] =
          new RaftNode(
              config(this),
              disk.recover(),
              disk.election,
              disk.loss,
              disk,
              (address, request, callback) ->
                  send(this, self[0], address.port(), request, callback),
              sim.random(),
              sim::nowMs);
      node = self[0];
      run(started -> started.start(sim.nowMs()));
    }

    /** Kills the process. Its connections are reset, and new ones are refused. */
    void kill() {
      sim.trace(id + " dies");
      node = null;
      crashAtNextFsync = false;
      timerMs = RaftNode.NEVER;
      disk.crash(sim.random().nextInt(3));
      List.copyOf(resets).forEach(Runnable::run);
      resets.clear();
    }

    /** Replaces the disk of a node that is down. */
    void wipe(boolean newDirectoryId) {
      sim.trace(id + " is wiped");
      disk = newDisk(QuorumMembership.STATIC);
      key = newDirectoryId ? new ReplicaKey(id, new Uuid(sim.nowMs(), id)) : key;
    }

    void formatStandalone() {
      disk =
          newDisk(
              new QuorumMembership(1, new VoterSet(List.of(new Voter(key, endpoints(id), 0, 1)))));
    }

    /** Runs an event if the node is up, and a poll soon after it. */
    void run(Consumer<RaftNode> event) {
      if (sim.nowMs() < frozenUntilMs) {
        sim.after(frozenUntilMs - sim.nowMs(), () -> run(event));
        return;
      }
      guarded(event);
      if (!pollQueued) {
        pollQueued = true;
        sim.after(0, this::poll);
      }
    }

    private void poll() {
      pollQueued = false;
      guarded(polled -> {
        long nextMs = polled.poll(sim.nowMs());
        if (nextMs <= sim.nowMs()) {
          throw new AssertionError(id + " would spin");
        }
        if (nextMs < timerMs) {
          timerMs = nextMs;
          sim.after(nextMs - sim.nowMs(), () -> onTimer(nextMs));
        }
      });
    }

    private void onTimer(long dueMs) {
      if (timerMs == dueMs) {
        timerMs = RaftNode.NEVER;
        run(_ -> {});
      }
    }

    private void guarded(Consumer<RaftNode> event) {
      RaftNode current = node;
      if (current == null) {
        return;
      }
      ElectionState before = current.election();
      try {
        event.accept(current);
        if (!current.election().equals(before)) {
          sim.trace(
              id
                  + " "
                  + current.election()
                  + " "
                  + current.log.end()
                  + " "
                  + current.voters().ids());
        }
        invariants.check(key, current, disk);
      } catch (Crash e) {
        kill();
      } catch (DiskFull e) {
        sim.trace(id + " finds its disk full");
        disk.crash(sim.random().nextInt(3));
        run(full -> full.onDiskFull(disk.recover().end().offset(), sim.nowMs()));
      }
    }

    boolean hasTimer() {
      return timerMs != RaftNode.NEVER;
    }
  }

  final DiscreteEventSimulation sim;
  RaftInvariants invariants = new RaftInvariants();
  final Map<Integer, Member> members = new TreeMap<>();

  /** The directed links that drop everything, as sender and receiver. */
  final Set<List<Integer>> cut = new HashSet<>();

  /** The directed links on which a firewall refuses connections. */
  final Set<List<Integer>> rejected = new HashSet<>();

  /** A lasting fault of one node's connections. */
  LinkFault links = LinkFault.NONE;

  /** The directed links that are slow, with their delays. */
  final Map<List<Integer>, Integer> delaysMs = new HashMap<>();

  /** The probability of each fault of a message: loss, a long delay and duplication. */
  double faultRate;

  boolean autoJoin;
  boolean earlyFailover = true;

  private final Map<OffsetAndEpoch, QuorumMembership> snapshotContents = new HashMap<>();
  private final Map<Integer, HostPort> staticVoters = new TreeMap<>();
  private long nextValue;

  /** Formats nodes 1 to {@code nodes}, of which the first {@code voters} are the voters. */
  SimulatedQuorum(long seed, int voters, int nodes, boolean dynamic) {
    sim = new DiscreteEventSimulation(seed);
    VoterSet initial =
        new VoterSet(
            IntStream.rangeClosed(1, voters)
                .mapToObj(id -> new Voter(new ReplicaKey(id, new Uuid(7, id)), endpoints(id), 0, 1))
                .toList());
    for (int id = 1; id <= nodes; id++) {
      members.put(
          id,
          new Member(
              id,
              dynamic && id <= voters
                  ? new QuorumMembership(1, initial)
                  : QuorumMembership.STATIC));
      if (!dynamic && id <= voters) {
        staticVoters.put(id, address(id));
      }
    }
  }

  private MemoryStorage newDisk(QuorumMembership formatted) {
    MemoryStorage disk = new MemoryStorage(formatted, snapshotContents);
    disk.onAppend = invariants::onAppend;
    return disk;
  }

  private QuorumConfig config(Member member) {
    return new QuorumConfig(
        "cluster",
        member.key,
        LISTENER,
        endpoints(member.id),
        staticVoters,
        staticVoters.isEmpty()
            ? members.keySet().stream().map(SimulatedQuorum::address).toList()
            : List.of(),
        autoJoin,
        earlyFailover,
        1000,
        1000,
        FETCH_TIMEOUT_MS,
        2000,
        20);
  }

  static Map<String, HostPort> endpoints(int id) {
    return Map.of(LISTENER, address(id), "SECOND", new HostPort("second", id));
  }

  private static HostPort address(int id) {
    return new HostPort("node", id);
  }

  Member member(int id) {
    return requireNonNull(members.get(id));
  }

  void startAll() {
    members.values().forEach(Member::start);
  }

  void isolate(int id) {
    members.keySet().forEach(other -> cut.addAll(List.of(List.of(id, other), List.of(other, id))));
  }

  /** Returns the established leader with the highest epoch, or null. */
  @Nullable Member leader() {
    Member found = null;
    for (Member member : members.values()) {
      RaftNode node = member.node;
      if (node != null
          && node.isEstablishedLeader()
          && (found == null || node.epoch() > found.running().epoch())) {
        found = member;
      }
    }
    return found;
  }

  /** Runs until a node leads a later epoch than the given one. */
  Member awaitLeader(int afterEpoch, long limitMs) {
    sim.runUntil(
        "a leader after epoch " + afterEpoch,
        limitMs,
        () -> {
          Member leader = leader();
          return leader != null && leader.running().epoch() > afterEpoch;
        });
    return requireNonNull(leader());
  }

  /** Appends one to three records, if the member believes that it leads. */
  void append(Member member) {
    List<byte[]> values = new ArrayList<>();
    for (int i = sim.random().nextInt(3); i >= 0; i--) {
      values.add(ByteBuffer.allocate(Long.BYTES).putLong(nextValue++).array());
    }
    member.run(node -> node.append(node.epoch(), values));
  }

  /** Sends an admin client's request, and returns the list that will hold the response. */
  List<RaftResponse> ask(Member member, RaftRequest request) {
    List<RaftResponse> responses = new ArrayList<>();
    member.run(node -> node.handle(request, responses::add, sim.nowMs()));
    return responses;
  }

  private void send(
      Member from,
      RaftNode sender,
      int toId,
      RaftRequest request,
      ObjLongConsumer<RaftResponse> callback) {
    boolean[] done = {false};
    Consumer<RaftResponse> complete =
        response -> {
          if (!done[0] && sender.equals(from.node)) {
            done[0] = true;
            from.run(node -> callback.accept(response, sim.nowMs()));
          }
        };
    sim.after(REQUEST_TIMEOUT_MS, () -> complete.accept(LOST));
    Consumer<RaftResponse> reply =
        response -> transmit(toId, from.id, () -> complete.accept(response));
    transmit(from.id, toId, () -> receive(from.id, member(toId), request, reply));
    if (sim.chance(faultRate)) {
      transmit(from.id, toId, () -> receive(from.id, member(toId), request, _ -> {}));
    }
  }

  private void receive(int fromId, Member to, RaftRequest request, Consumer<RaftResponse> reply) {
    Outcome outcome = links.connect(fromId, to.id, to.node != null);
    if (outcome == Outcome.UNKNOWN) {
      return;
    }
    if (outcome == Outcome.REFUSED || rejected.contains(List.of(fromId, to.id))) {
      reply.accept(RaftResponse.of(ErrorCode.NETWORK_EXCEPTION, Flag.CONNECTION_REFUSED));
    } else if (request instanceof RaftRequest.Versions) {
      reply.accept(RaftResponse.of(ErrorCode.NONE, new RaftResponse.Versions(0, 1)));
    } else if (to.lacksPreVote && request instanceof RaftRequest.Vote vote && vote.preVote()) {
      reply.accept(RaftResponse.of(ErrorCode.UNSUPPORTED_VERSION, Flag.EMPTY));
    } else {
      Runnable reset = () -> reply.accept(LOST);
      to.resets.add(reset);
      Consumer<RaftResponse> responder =
          response -> {
            to.resets.remove(reset);
            reply.accept(response);
          };
      to.run(node -> node.handle(request, responder, sim.nowMs()));
    }
  }

  private void transmit(int fromId, int toId, Runnable arrival) {
    if (!cut.contains(List.of(fromId, toId)) && !sim.chance(faultRate)) {
      sim.after(
          delaysMs.getOrDefault(List.of(fromId, toId), 0)
              + sim.between(1, sim.chance(faultRate) ? MAX_DELAY_MS : 5),
          arrival);
    }
  }
}
