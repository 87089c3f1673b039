package io.castellan.server.zk.zab;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The TCP-like connections of a simulated server: each delivers every message once and in order, or
 * breaks. The underlying links may lose, delay or duplicate packets.
 */
final class SimulatedQuorumPeerConnections {
  private final SimulatedEnsemble cluster;
  private final SimulatedZabServer server;
  private final Map<Long, Connection> byId = new HashMap<>();
  private long leaderConnection = -1;

  private static final class Connection {
    final long peer;
    long nextSent;
    long nextReceived;

    Connection(long peer) {
      this.peer = peer;
    }
  }

  /**
   * One packet on a simulated connection between quorum peers. A packet whose message is null
   * simulates a connection reset.
   */
  record Segment(long connection, long sequence, @Nullable ZabMessage message) {}

  SimulatedQuorumPeerConnections(SimulatedEnsemble cluster, SimulatedZabServer server) {
    this.cluster = cluster;
    this.server = server;
  }

  void connect(long leader) {
    leaderConnection = cluster.nextConnection++;
    byId.put(leaderConnection, new Connection(leader));
  }

  void send(long connection, ZabMessage message) {
    long id = connection == ZabRole.LEADER_CONNECTION ? leaderConnection : connection;
    Connection open = byId.get(id);
    if (open != null) {
      cluster.send(server.id(), open.peer, new Segment(id, open.nextSent++, message));
    }
  }

  /**
   * Closes this server's end of a simulated connection and sends a reset to the peer. The simulated
   * network may lose the reset.
   */
  void close(long connection) {
    Connection open = byId.remove(connection);
    if (open != null) {
      reset(open.peer, connection);
    }
  }

  void closeAll() {
    byId.forEach((id, open) -> reset(open.peer, id));
    byId.clear();
    leaderConnection = -1;
  }

  private void reset(long peer, long connection) {
    cluster.send(server.id(), peer, new Segment(connection, -1, null));
  }

  void onSegment(long from, Segment segment) {
    Connection open = byId.get(segment.connection);
    if (open == null && segment.sequence == 0 && acceptsLearner(segment.message)) {
      open = new Connection(from);
      cluster.checker.observerMasterConnections += server.role() instanceof ZabFollowerRole ? 1 : 0;
      byId.put(segment.connection, open);
    }
    ZabMessage message = segment.message;
    if (open == null) {
      if (message != null) {
        reset(from, segment.connection);
      }
    } else if (message == null || segment.sequence > open.nextReceived) {
      byId.remove(segment.connection);
      reset(from, segment.connection);
      server.onClosed(roleConnection(segment.connection));
    } else if (segment.sequence == open.nextReceived) {
      open.nextReceived++;
      server.onMessage(roleConnection(segment.connection), message);
    } // a packet with an earlier sequence number is a duplicate and is ignored
  }

  private boolean acceptsLearner(@Nullable ZabMessage first) {
    return server.role() instanceof ZabLeaderRole
        || (server.role() instanceof ZabFollowerRole following
            && following.learners() != null
            && first instanceof ZabMessage.LearnerInfo learner
            && learner.observer());
  }

  private long roleConnection(long connection) {
    return connection == leaderConnection ? ZabRole.LEADER_CONNECTION : connection;
  }
}
