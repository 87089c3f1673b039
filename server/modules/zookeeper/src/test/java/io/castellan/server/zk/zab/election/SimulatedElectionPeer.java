package io.castellan.server.zk.zab.election;

import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.simulation.SimulatedDisk;
import io.castellan.server.simulation.SimulatedHost;
import io.castellan.server.simulation.SimulatedNetwork;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A simulated server that only runs elections and heartbeats. A follower pings its leader, and the
 * leader responds. A server that loses its leader or its quorum starts a new election. To imitate
 * writes, a leader with a quorum advances its zxid, and the followers adopt that zxid.
 */
final class SimulatedElectionPeer implements SimulatedHost.Program {
  private static final long PING_INTERVAL_MS = 100;
  private static final long TIMEOUT_MS = 1000;
  private static final int EPOCH_SHIFT = 32;

  /**
   * Election timeouts with a short maximum resend interval, so that lost notifications are resent
   * before a test times out.
   */
  private static final FastLeaderElectionTimeouts TIMEOUTS =
      new FastLeaderElectionTimeouts(200, 200, 2000, 2000);

  private final DiscreteEventSimulation simulation;
  private final JointQuorumVerifier quorumVerifier;
  private final boolean observer;
  private final SimulatedNetwork<Message> links;
  private final SimulatedElectionVoteRecorder recorder;
  private final SimulatedDisk<Void> disk;
  final SimulatedHost host;
  private @Nullable FastLeaderElection election;
  private final Map<Long, Long> lastPingMs = new HashMap<>();
  private long leaderHeardAtMs;
  private long quorumSeenAtMs;
  private boolean established;
  private int roleGeneration;

  /** A message between simulated servers. */
  sealed interface Message permits Notification, Ping, PingResponse {}

  /** An election notification. */
  record Notification(ElectionMessage message) implements Message {}

  /** A learner's heartbeat. */
  record Ping() implements Message {}

  /** An established leader's response to a heartbeat, with its epoch and last zxid. */
  record PingResponse(long epoch, long zxid) implements Message {}

  SimulatedElectionPeer(
      DiscreteEventSimulation simulation,
      int id,
      JointQuorumVerifier quorumVerifier,
      boolean observer,
      SimulatedNetwork<Message> links,
      SimulatedElectionVoteRecorder recorder) {
    this.simulation = simulation;
    this.quorumVerifier = quorumVerifier;
    this.observer = observer;
    this.links = links;
    this.recorder = recorder;
    this.disk = new SimulatedDisk<>(simulation);
    this.host = new SimulatedHost(simulation, id, this);
    save(0, 0);
  }

  /** Persists the server's epoch and last zxid. */
  void save(long epoch, long zxid) {
    disk.writeAndFsync("epoch", Long.toString(epoch));
    disk.writeAndFsync("zxid", Long.toString(zxid));
  }

  boolean isObserver() {
    return observer;
  }

  /** Returns the election state machine, or null while the server is down. */
  @Nullable FastLeaderElection election() {
    return election;
  }

  /** Returns whether this server is the leader and a quorum follows it. */
  boolean isEstablished() {
    return established;
  }

  /** Returns the leader's ID, or -1 while this server is LOOKING or down. */
  long leader() {
    return election == null || election.state() == PeerState.LOOKING
        ? -1
        : election.vote().leader();
  }

  @Override
  public void onStart() {
    FastLeaderElection started = new FastLeaderElection(host.id(), candidateState(), TIMEOUTS);
    election = started;
    lookForLeader(started);
  }

  @Override
  public void onCrash() {
    election = null;
    established = false;
    disk.crash();
  }

  void onMessage(long from, Message message) {
    FastLeaderElection current = election;
    if (current == null) {
      return;
    }
    if (message instanceof Notification notification) {
      execute(current, current.onMessage(from, notification.message(), host.nowMs()));
    } else if (message instanceof Ping) {
      if (current.state() == PeerState.LEADING) {
        lastPingMs.put(from, host.nowMs());
        checkQuorum(current);
        if (established) {
          links.send(host.id(), (int) from, new PingResponse(readLong("epoch"), readLong("zxid")));
        }
      }
    } else if (message instanceof PingResponse response && leader() == from) {
      leaderHeardAtMs = host.nowMs();
      save(response.epoch(), response.zxid());
      current.onEpochEstablished(response.epoch());
    }
  }

  private FastLeaderElectionCandidate candidateState() {
    return new FastLeaderElectionCandidate(
        quorumVerifier, readLong("zxid"), readLong("epoch"), 0, 0, observer, "");
  }

  private void lookForLeader(FastLeaderElection current) {
    roleGeneration++;
    established = false;
    lastPingMs.clear();
    FastLeaderElectionCandidate candidateState = candidateState();
    recorder.onElectionStarted(host.id(), candidateState);
    execute(current, current.lookForLeader(candidateState, host.nowMs()));
  }

  private void execute(FastLeaderElection current, ElectionStep output) {
    recorder.onVote(host.id(), current);
    output
        .notifications()
        .forEach(notification ->
            links.send(
                host.id(), (int) notification.to(), new Notification(notification.message())));
    ZabElectionResult result = output.result();
    if (result != null) {
      simulation.trace("server " + host.id() + " " + result);
      recorder.onResult(host.id(), result, quorumVerifier);
      leaderHeardAtMs = host.nowMs();
      quorumSeenAtMs = host.nowMs();
      int startGeneration = ++roleGeneration;
      heartbeat(current, startGeneration);
    } else if (current.state() == PeerState.LOOKING) {
      awaitDeadline(current);
    }
  }

  private void awaitDeadline(FastLeaderElection current) {
    long deadlineMs = current.deadlineMs();
    host.after(
        deadlineMs - host.nowMs(),
        () -> {
          if (current.deadlineMs() == deadlineMs) {
            execute(current, current.onTimer(host.nowMs()));
          }
        });
  }

  private void heartbeat(FastLeaderElection current, int startGeneration) {
    if (startGeneration != roleGeneration) {
      return;
    }
    if (current.state() == PeerState.LEADING) {
      checkQuorum(current);
      if (established && simulation.chance(0.3)) {
        save(readLong("epoch"), readLong("zxid") + 1);
      }
      if (host.nowMs() - quorumSeenAtMs > TIMEOUT_MS) {
        lookForLeader(current);
        return;
      }
    } else {
      links.send(host.id(), (int) current.vote().leader(), new Ping());
      if (host.nowMs() - leaderHeardAtMs > TIMEOUT_MS) {
        lookForLeader(current);
        return;
      }
    }
    host.after(PING_INTERVAL_MS, () -> heartbeat(current, startGeneration));
  }

  /** Checks which followers are alive, and starts a new epoch when they first form a quorum. */
  private void checkQuorum(FastLeaderElection current) {
    Set<Long> followers = new HashSet<>(Set.of((long) host.id()));
    lastPingMs.forEach((id, atMs) -> {
      if (host.nowMs() - atMs <= TIMEOUT_MS / 2) {
        followers.add(id);
      }
    });
    if (!quorumVerifier.isQuorum(followers)) {
      return;
    }
    quorumSeenAtMs = host.nowMs();
    if (!established) {
      established = true;
      long epoch = readLong("epoch") + 1;
      save(epoch, epoch << EPOCH_SHIFT);
      current.onEpochEstablished(epoch);
    }
  }

  private long readLong(String file) {
    return Long.parseLong(Objects.requireNonNull(disk.read(file)));
  }
}
