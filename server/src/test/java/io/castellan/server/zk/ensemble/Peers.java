package io.castellan.server.zk.ensemble;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The TCP-like connections of a simulated server: each delivers every message once and in order, or
 * breaks. The underlying links may lose, delay or duplicate packets.
 */
final class Peers {
  private final ZabWorld world;
  private final ZabServer server;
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

  /** One packet of a connection. A null message resets the connection. */
  record Segment(long connection, long number, @Nullable PeerMessage message) {}

  Peers(ZabWorld world, ZabServer server) {
    this.world = world;
    this.server = server;
  }

  void connect(long leader) {
    leaderConnection = world.nextConnection++;
    byId.put(leaderConnection, new Connection(leader));
  }

  void send(long connection, PeerMessage message) {
    long id = connection == Role.LEADER ? leaderConnection : connection;
    Connection open = byId.get(id);
    if (open != null) {
      world.send(server.id(), open.peer, new Segment(id, open.nextSent++, message));
    }
  }

  /** Closes the local end. The reset sent to the peer may be lost. */
  void close(long connection) {
    Connection open = byId.remove(connection);
    if (open != null) {
      reset(open.peer, connection);
    }
  }

  void forgetAll() {
    byId.forEach((id, open) -> reset(open.peer, id));
    byId.clear();
    leaderConnection = -1;
  }

  private void reset(long peer, long connection) {
    world.send(server.id(), peer, new Segment(connection, -1, null));
  }

  void onSegment(long from, Segment segment) {
    Connection open = byId.get(segment.connection);
    if (open == null && segment.number == 0 && leads(segment.message)) {
      open = new Connection(from);
      world.ledger.ledByFollowers += server.role() instanceof Following ? 1 : 0;
      byId.put(segment.connection, open);
    }
    PeerMessage message = segment.message;
    if (open == null) {
      if (message != null) {
        reset(from, segment.connection);
      }
    } else if (message == null || segment.number > open.nextReceived) {
      byId.remove(segment.connection);
      reset(from, segment.connection);
      server.onClosed(roleConnection(segment.connection));
    } else if (segment.number == open.nextReceived) {
      open.nextReceived++;
      server.onMessage(roleConnection(segment.connection), message);
    } // otherwise the segment is a duplicate
  }

  private boolean leads(@Nullable PeerMessage first) {
    return server.role() instanceof Leading
        || (server.role() instanceof Following following
            && following.learners() != null
            && first instanceof PeerMessage.Introduction learner
            && learner.observer());
  }

  private long roleConnection(long connection) {
    return connection == leaderConnection ? Role.LEADER : connection;
  }
}
