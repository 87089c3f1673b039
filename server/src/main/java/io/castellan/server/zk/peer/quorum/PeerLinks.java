package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.ensemble.PeerMessage;
import io.castellan.server.zk.ensemble.Role;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.peer.LearnerTraffic;
import io.castellan.server.zk.peer.election.Namesakes;
import io.castellan.server.zk.store.LoggedHistory;
import io.castellan.server.zk.tree.TreeRules;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a quorum peer's connection to its leader, or the connections from its learners. Owned by
 * the ensemble lane.
 */
final class PeerLinks implements PeerConnection.Owner, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

  private final Lane lane;
  private final Transport transport;
  private final MemberRoster roster;
  private final Member member;
  private final PeerPort port;
  private final LeaderDial dial;
  private final Map<Long, PeerConnection> learners = new LinkedHashMap<>();

  /** The first packet of each learner that is waiting for the local election to finish. */
  private final Map<Long, PeerMessage> held = new LinkedHashMap<>();

  private final List<PeerConnection> dirty = new ArrayList<>();
  private final Namesakes namesakes = new Namesakes();
  private @Nullable PeerConnection leader;
  private Listening listening = Listening.HOLDING;
  private boolean leadsObservers;

  /** Proposal packets held for batching, in order. */
  private final List<Waiting> waiting = new ArrayList<>();

  private record Waiting(ByteBuf packet, List<PeerConnection> receivers) {}

  /** How incoming learner connections are treated. */
  enum Listening {
    /** Learners wait until the election finishes. */
    HOLDING,
    /** Learners are passed to the leader role. */
    SERVING,
    /** Learners are disconnected because another server is the leader. */
    REFUSING
  }

  PeerLinks(
      Lane lane,
      Transport transport,
      MemberSettings settings,
      ZooRoles roles,
      MemberRoster roster,
      TreeRules rules,
      Member member) {
    this.lane = lane;
    this.transport = transport;
    this.roster = roster;
    this.member = member;
    this.port =
        new PeerPort(
            transport, rules, settings.maxPacketBytes(), settings.maxLearnerPacketBytes(), this);
    int ticks = roles.connectLimitTicks();
    long limitMs = ticks > 0 ? (long) ticks * settings.times().tickMs() : settings.times().initMs();
    this.dial =
        new LeaderDial(
            lane, port::dial, roles.connectPauseMs(), settings.addressTimeoutMs(), limitMs);
  }

  PeerPort port() {
    return port;
  }

  void listen(Listening next) {
    listening = next;
    if (next == Listening.SERVING) {
      Map<Long, PeerMessage> waiting = new LinkedHashMap<>(held);
      held.clear();
      waiting.forEach(member::onMessage);
    } else if (next == Listening.REFUSING) {
      List.copyOf(learners.keySet()).forEach(this::close);
    }
  }

  /** Sets whether connections to the observer master port are accepted. */
  void letObserversIn(boolean letIn) {
    leadsObservers = letIn;
  }

  /** Connects to the first of the leader's addresses that is reachable. */
  void dial(List<InetSocketAddress> addresses, Runnable connected, Runnable failed) {
    dial.dial(
        addresses,
        connection -> {
          leader = connection;
          connected.run();
        },
        failed);
  }

  /** Reports each connection on which a large transfer made progress since the last call. */
  void tellMoved(LongConsumer moved) {
    if (leader != null && leader.takeMoved()) {
      moved.accept(Role.LEADER);
    }
    for (PeerConnection learner : learners.values()) {
      if (learner.takeMoved()) {
        moved.accept(learner.id());
      }
    }
  }

  /** Returns a learner's role and ID for log messages. */
  String nameOf(long id) {
    PeerConnection connection = learners.get(id);
    return connection == null ? "disconnected learner" : connection.name();
  }

  String addressOf(long id) {
    PeerConnection connection = learners.get(id);
    return connection == null ? "" : connection.peer();
  }

  /** Returns the statistics of a learner's connection, or null if it is closed. */
  @Nullable LearnerTraffic trafficWith(long id) {
    PeerConnection connection = learners.get(id);
    return connection == null ? null : connection.traffic();
  }

  /** Returns the address used for the last connection to a leader or an observer master. */
  @Nullable InetSocketAddress dialedAddress() {
    return dial.connectedAddress();
  }

  /** Returns the leader's address as {@code /address:port}, or an empty string if there is none. */
  String leaderAddress() {
    PeerConnection connection = leader;
    return connection == null ? "" : connection.peer();
  }

  /**
   * Queues a message.
   *
   * @param waits whether to hold it until a full {@link #flush}
   * @return the packet size, or 0 if no recipient is connected
   */
  int send(List<Long> to, PeerMessage message, boolean waits) {
    List<PeerConnection> receivers = new ArrayList<>(to.size());
    for (long id : to) {
      PeerConnection connection = id == Role.LEADER ? leader : learners.get(id);
      if (connection != null) {
        receivers.add(connection);
        if (message instanceof PeerMessage.UpToDate) {
          connection.onUpToDate();
        }
      }
    }
    if (receivers.isEmpty()) {
      return 0;
    }
    // Encode once and share the bytes among all recipients.
    ByteBuf packet = PooledByteBufAllocator.DEFAULT.buffer();
    PeerEncoding.write(message, packet);
    int bytes = packet.readableBytes();
    if (waits) {
      waiting.add(new Waiting(packet, receivers));
      return bytes;
    }
    for (PeerConnection connection : receivers) {
      dirty.add(connection);
      connection.send(packet);
      if (message instanceof PeerMessage.WholeState whole) {
        connection.send(whole.image());
      } else if (message instanceof PeerMessage.HistoryEnd) {
        connection.onHistoryEnd();
      }
    }
    packet.release();
    return bytes;
  }

  /** Streams a range of the transaction log to a learner, reading it on the given lane. */
  void sendLogged(Step.SendLogged part, Lane reader, LoggedHistory logs) {
    PeerConnection connection = learners.get(part.connection());
    if (connection != null) {
      dirty.add(connection);
      connection.sendLogged(reader, logs, part.afterZxid(), part.untilZxid());
    }
  }

  /**
   * Sends the queued packets.
   *
   * @param all whether to include packets held for batching
   */
  void flush(boolean all) {
    if (all) {
      for (Waiting next : waiting) {
        for (PeerConnection connection : next.receivers) {
          dirty.add(connection);
          connection.send(next.packet);
        }
        next.packet.release();
      }
      waiting.clear();
    }
    for (int i = 0; i < dirty.size(); i++) {
      dirty.get(i).flush();
    }
    dirty.clear();
  }

  /** Runs a task on an event loop after a delay. May be called from any thread. */
  void later(long nanos, Runnable task) {
    try {
      transport.eventLoops().schedule(task, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException eventLoopEnded) {
      log.debug("Skipping a delayed quorum flush because the event loop has shut down");
    }
  }

  void close(long id) {
    held.remove(id);
    PeerConnection connection = learners.remove(id);
    if (connection != null) {
      connection.close();
    }
  }

  void closeAll() {
    dial.cancel();
    // the held proposals are logged locally, so the learners should get them too
    flush(true);
    leadsObservers = false;
    List.copyOf(learners.keySet()).forEach(this::close);
    PeerConnection open = leader;
    leader = null;
    if (open != null) {
      open.close();
    }
  }

  // Callbacks from the event loops.

  @Override
  public void onMessages(PeerConnection connection, List<PeerMessage> messages) {
    lane.executeHere(() -> take(connection, messages));
  }

  private void take(PeerConnection connection, List<PeerMessage> messages) {
    if (connection == leader) {
      messages.forEach(message -> member.onMessage(Role.LEADER, message));
      return;
    }
    long id = connection.id();
    for (int i = 0; i < messages.size(); i++) {
      PeerMessage message = messages.get(i);
      if (i + 1 < messages.size() && isSaidAgain(message, messages.get(i + 1))) {
        continue;
      }
      if (message instanceof PeerMessage.Introduction introduction && !learners.containsKey(id)) {
        if (!admits(connection, introduction)) {
          return;
        }
        learners.put(id, connection);
      }
      connection.onTaken(message);
      if (!learners.containsKey(id)) {
        return; // the learner was already dropped
      }
      switch (listening(connection)) {
        case SERVING -> member.onMessage(id, message);
        case HOLDING -> hold(connection, message);
        case REFUSING -> close(id);
      }
    }
  }

  /**
   * Holds a learner's first packet. A real learner then waits for LEADERINFO, so a second packet
   * closes the connection instead of consuming memory.
   */
  private void hold(PeerConnection connection, PeerMessage message) {
    if (held.putIfAbsent(connection.id(), message) != null) {
      log.warn(
          "Disconnecting a learner that sent further packets without waiting for LEADERINFO"
              + " peer={}",
          connection.peer());
      close(connection.id());
    }
  }

  /**
   * Returns whether an ACK can be skipped because the next ACK covers it. ACKs of proposals are
   * cumulative.
   */
  private static boolean isSaidAgain(PeerMessage message, PeerMessage next) {
    return message instanceof PeerMessage.Ack ack
        && next instanceof PeerMessage.Ack later
        && !Zxid.isFirst(ack.zxid())
        && !Zxid.isFirst(later.zxid());
  }

  private Listening listening(PeerConnection connection) {
    if (connection.isForObservers()) {
      return leadsObservers ? Listening.SERVING : Listening.REFUSING;
    }
    return listening;
  }

  private boolean admits(PeerConnection connection, PeerMessage.Introduction introduction) {
    long serverId = introduction.serverId();
    if (listening(connection) == Listening.REFUSING) {
      connection.close();
      return false;
    }
    String objection = roster.objectionTo(serverId);
    if (objection != null) {
      log.warn("Rejected a learner connection: {} peer={}", objection, connection.peer());
      connection.close();
      return false;
    }
    String twice = namesakes.onIntroduced(serverId, connection.host(), lane.clock().monotonicMs());
    if (twice != null) {
      log.error("{}", twice);
    }
    return true;
  }

  @Override
  public void onClosed(PeerConnection connection) {
    lane.execute(
        () -> {
          if (connection == leader) {
            leader = null;
            log.debug("Lost the connection to the leader peer={}", connection.peer());
            member.onClosed(Role.LEADER);
          } else if (learners.remove(connection.id()) != null) {
            held.remove(connection.id());
            log.info("Learner disconnected: {} peer={}", connection.name(), connection.peer());
            member.onClosed(connection.id());
          }
        });
  }

  @Override
  public void close() {
    port.close();
  }
}
