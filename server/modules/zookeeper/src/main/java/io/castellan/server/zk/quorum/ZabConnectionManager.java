package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.heap.HeapTooSmallException;
import io.castellan.server.zk.pipeline.LearnerConnectionStats;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.quorum.election.DuplicateServerIdDetector;
import io.castellan.server.zk.store.DiffSyncTxnLogReader;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.server.zk.zab.ZabRole;
import io.castellan.server.zk.zab.Zxid;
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
final class ZabConnectionManager implements ZabConnection.Listener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ZabConnectionManager.class);

  private final Lane lane;
  private final NettyTransport transport;
  private final QuorumConfigManager quorumConfig;
  private final QuorumPeer peer;
  private final ZkWritePipeline pipeline;
  private final QuorumPortTransport port;
  private final LearnerToLeaderConnector connector;
  private final Map<Long, ZabConnection> learners = new LinkedHashMap<>();

  /**
   * The FOLLOWERINFO or OBSERVERINFO packets of learners that connected early. They are held until
   * this server's election finishes.
   */
  private final Map<Long, ZabMessage> heldLearnerInfo = new LinkedHashMap<>();

  private final List<ZabConnection> connectionsToFlush = new ArrayList<>();
  private final DuplicateServerIdDetector duplicateIdDetector = new DuplicateServerIdDetector();
  private @Nullable ZabConnection leader;
  private AcceptMode acceptMode = AcceptMode.HOLDING;
  private boolean acceptsObservers;

  /**
   * The PROPOSAL packets that the leader is delaying in order to send them as one batch, oldest
   * first.
   */
  private final List<HeldPacket> heldPackets = new ArrayList<>();

  private record HeldPacket(ByteBuf packet, List<ZabConnection> receivers) {}

  /** How incoming learner connections are treated. */
  enum AcceptMode {
    /** Learner connections are kept waiting until this server's election finishes. */
    HOLDING,
    /** This server is the leader and accepts learner connections. */
    ACCEPTING,
    /**
     * The state in which incoming learner connections are closed, because this server is not the
     * leader.
     */
    REFUSING
  }

  ZabConnectionManager(
      ZkWritePipeline pipeline,
      NettyTransport transport,
      QuorumPeerConfig config,
      QuorumConfigManager quorumConfig,
      QuorumPeer peer) {
    this.lane = pipeline.lane();
    this.transport = transport;
    this.quorumConfig = quorumConfig;
    this.peer = peer;
    this.pipeline = pipeline;
    this.port =
        new QuorumPortTransport(
            transport,
            pipeline.tree().image().options(),
            QuorumPeerConfig.MAX_PACKET_BYTES,
            config.maxLearnerPacketBytes(),
            this);
    int ticks = config.roles().connectLimitTicks();
    long limitMs =
        ticks > 0 ? (long) ticks * config.timeouts().tickMs() : config.timeouts().initMs();
    this.connector =
        new LearnerToLeaderConnector(
            lane,
            port::connect,
            config.roles().connectPauseMs(),
            config.addressTimeoutMs(),
            limitMs);
  }

  QuorumPortTransport port() {
    return port;
  }

  void setAcceptMode(AcceptMode next) {
    acceptMode = next;
    if (next == AcceptMode.ACCEPTING) {
      Map<Long, ZabMessage> held = new LinkedHashMap<>(heldLearnerInfo);
      heldLearnerInfo.clear();
      held.forEach(peer::onMessage);
    } else if (next == AcceptMode.REFUSING) {
      List.copyOf(learners.keySet()).forEach(this::close);
    }
  }

  /** Sets whether connections to the observer master port are accepted. */
  void setAcceptsObservers(boolean accept) {
    acceptsObservers = accept;
  }

  /** Connects to the first of the leader's addresses that is reachable. */
  void connect(List<InetSocketAddress> addresses, Runnable connected, Runnable failed) {
    connector.connect(
        addresses,
        connection -> {
          leader = connection;
          connected.run();
        },
        failed);
  }

  /**
   * Calls {@code onProgress} for each connection that has sent or received part of a large
   * transfer, such as a learner sync, since the last call.
   */
  void reportProgress(LongConsumer onProgress) {
    if (leader != null && leader.takeProgress()) {
      onProgress.accept(ZabRole.LEADER_CONNECTION);
    }
    for (ZabConnection learner : learners.values()) {
      if (learner.takeProgress()) {
        onProgress.accept(learner.id());
      }
    }
  }

  /** Returns a learner's role and ID for log messages. */
  String nameOf(long id) {
    ZabConnection connection = learners.get(id);
    return connection == null ? "disconnected learner" : connection.name();
  }

  String addressOf(long id) {
    ZabConnection connection = learners.get(id);
    return connection == null ? "" : connection.peer();
  }

  /** Returns the statistics of a learner's connection, or null if it is closed. */
  @Nullable LearnerConnectionStats learnerStats(long id) {
    ZabConnection connection = learners.get(id);
    return connection == null ? null : connection.stats();
  }

  void resetLearnerStats(long id) {
    ZabConnection connection = learners.get(id);
    if (connection != null) {
      connection.resetStats();
    }
  }

  /** Returns the address used for the last connection to a leader or an observer master. */
  @Nullable InetSocketAddress connectedAddress() {
    return connector.connectedAddress();
  }

  /** Returns the leader's address as {@code /address:port}, or an empty string if there is none. */
  String leaderAddress() {
    ZabConnection connection = leader;
    return connection == null ? "" : connection.peer();
  }

  /**
   * Queues a message for the given connections.
   *
   * @param holdForBatching whether to hold the message until {@link #flush} is called with {@code
   *     all} set to true
   * @return the packet size, or 0 if no recipient is connected
   */
  int send(List<Long> to, ZabMessage message, boolean holdForBatching) {
    List<ZabConnection> receivers = new ArrayList<>(to.size());
    for (long id : to) {
      ZabConnection connection = id == ZabRole.LEADER_CONNECTION ? leader : learners.get(id);
      if (connection != null) {
        receivers.add(connection);
        if (message instanceof ZabMessage.UpToDate) {
          connection.onUpToDate();
        }
      }
    }
    if (receivers.isEmpty()) {
      return 0;
    }
    // Encode once and share the bytes among all recipients.
    ByteBuf packet = PooledByteBufAllocator.DEFAULT.buffer();
    ZabMessageEncoder.write(message, packet);
    int bytes = packet.readableBytes();
    if (holdForBatching) {
      heldPackets.add(new HeldPacket(packet, receivers));
      return bytes;
    }
    for (ZabConnection connection : receivers) {
      connectionsToFlush.add(connection);
      connection.send(packet);
      if (message instanceof ZabMessage.Snap snap) {
        pipeline.tree().holdWhile(connection.send(snap.image()));
      } else if (message instanceof ZabMessage.NewLeader) {
        connection.onNewLeaderSent();
      }
    }
    packet.release();
    return bytes;
  }

  /** Streams a range of the transaction log to a learner, reading it on the given lane. */
  void sendLogged(ZabAction.SendFromTxnLog action, Lane reader, DiffSyncTxnLogReader syncSource) {
    ZabConnection connection = learners.get(action.connection());
    if (connection != null) {
      connectionsToFlush.add(connection);
      connection.sendLogged(reader, syncSource, action.afterZxid(), action.untilZxid());
    }
  }

  /**
   * Sends the queued Zab packets on all connections.
   *
   * @param all whether to also send the proposals that are being delayed to form a larger batch
   */
  void flush(boolean all) {
    if (all) {
      for (HeldPacket held : heldPackets) {
        for (ZabConnection connection : held.receivers) {
          connectionsToFlush.add(connection);
          connection.send(held.packet);
        }
        held.packet.release();
      }
      heldPackets.clear();
    }
    for (int i = 0; i < connectionsToFlush.size(); i++) {
      connectionsToFlush.get(i).flush();
    }
    connectionsToFlush.clear();
  }

  /** Runs a task on an event loop after a delay. May be called from any thread. */
  void schedule(long nanos, Runnable task) {
    try {
      transport.eventLoops().schedule(task, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException eventLoopEnded) {
      log.debug("Skipping a delayed quorum flush because the event loop has shut down");
    }
  }

  void close(long id) {
    heldLearnerInfo.remove(id);
    ZabConnection connection = learners.remove(id);
    if (connection != null) {
      connection.close();
    }
  }

  void closeAll() {
    connector.cancel();
    // Send the proposals that were delayed for batching before disconnecting the learners. This
    // server has already logged those proposals.
    flush(true);
    acceptsObservers = false;
    List.copyOf(learners.keySet()).forEach(this::close);
    ZabConnection leaderConnection = leader;
    leader = null;
    if (leaderConnection != null) {
      leaderConnection.close();
    }
  }

  // The following methods are callbacks from the connections' event loops.

  @Override
  public void onMessages(ZabConnection connection, List<ZabMessage> messages) {
    lane.executeInline(() -> dispatch(connection, messages));
  }

  @Override
  public void afterLogged(Runnable task) {
    lane.execute(
        () -> pipeline.afterPendingActions(() -> pipeline.onLogLane(() -> task, () -> {})));
  }

  @Override
  public void onHeapTooSmall(HeapTooSmallException cause) {
    lane.execute(() -> {
      throw cause;
    });
  }

  private void dispatch(ZabConnection connection, List<ZabMessage> messages) {
    if (connection == leader) {
      messages.forEach(message -> peer.onMessage(ZabRole.LEADER_CONNECTION, message));
      return;
    }
    long id = connection.id();
    for (int i = 0; i < messages.size(); i++) {
      ZabMessage message = messages.get(i);
      if (i + 1 < messages.size() && isSupersededAck(message, messages.get(i + 1))) {
        continue;
      }
      if (message instanceof ZabMessage.LearnerInfo learnerInfo && !learners.containsKey(id)) {
        if (!admits(connection, learnerInfo)) {
          return;
        }
        learners.put(id, connection);
      }
      connection.onReceived(message);
      if (!learners.containsKey(id)) {
        return; // This learner's connection has already been closed.
      }
      switch (acceptModeFor(connection)) {
        case ACCEPTING -> peer.onMessage(id, message);
        case HOLDING -> hold(connection, message);
        case REFUSING -> close(id);
      }
    }
  }

  /**
   * Buffers a learner's first packet until this server's election ends. A well-behaved learner then
   * waits for LEADERINFO, so a second packet closes the connection instead of being buffered.
   */
  private void hold(ZabConnection connection, ZabMessage message) {
    if (heldLearnerInfo.putIfAbsent(connection.id(), message) != null) {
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
  private static boolean isSupersededAck(ZabMessage message, ZabMessage next) {
    return message instanceof ZabMessage.Ack ack
        && next instanceof ZabMessage.Ack later
        && !Zxid.isFirst(ack.zxid())
        && !Zxid.isFirst(later.zxid());
  }

  private AcceptMode acceptModeFor(ZabConnection connection) {
    if (connection.isForObservers()) {
      return acceptsObservers ? AcceptMode.ACCEPTING : AcceptMode.REFUSING;
    }
    return acceptMode;
  }

  private boolean admits(ZabConnection connection, ZabMessage.LearnerInfo learnerInfo) {
    long serverId = learnerInfo.serverId();
    if (acceptModeFor(connection) == AcceptMode.REFUSING) {
      connection.close();
      return false;
    }
    String rejection = quorumConfig.rejectionReason(serverId, learnerInfo.observer());
    if (rejection != null) {
      log.warn("Rejected a learner connection: {} peer={}", rejection, connection.peer());
      connection.close();
      return false;
    }
    String warning =
        duplicateIdDetector.onConnected(serverId, connection.host(), lane.clock().monotonicMs());
    if (warning != null) {
      log.error("{}", warning);
    }
    return true;
  }

  @Override
  public void onClosed(ZabConnection connection) {
    lane.execute(() -> {
      if (connection == leader) {
        leader = null;
        log.debug("Lost the connection to the leader peer={}", connection.peer());
        peer.onClosed(ZabRole.LEADER_CONNECTION);
      } else if (learners.remove(connection.id()) != null) {
        heldLearnerInfo.remove(connection.id());
        log.info(
            "A follower or observer disconnected from this server learner=[{}] peer={}",
            connection.name(),
            connection.peer());
        peer.onClosed(connection.id());
      }
    });
  }

  @Override
  public void close() {
    port.close();
  }
}
