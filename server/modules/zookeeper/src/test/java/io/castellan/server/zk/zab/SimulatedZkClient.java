package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateSession;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client of the simulated ensemble that moves its session between servers and creates ephemeral
 * nodes. It checks the client-visible guarantees: the zxid it sees never goes backwards, its
 * ephemeral nodes exist as long as its session does, and its session does not expire while it sends
 * heartbeats.
 */
final class SimulatedZkClient {
  static final int TIMEOUT_MS = 4000;
  private static final long MAX_PAUSE_MS = 200;
  private static final int EPHEMERAL = 1;

  private final SimulatedEnsemble cluster;
  private final DiscreteEventSimulation simulation;
  private final Set<String> ownedPaths = new LinkedHashSet<>();
  private @Nullable SimulatedZabServer server;
  private long servingPeriod;
  private boolean connected;
  private boolean waiting;
  private long sessionId;
  private long seenZxid;
  private long lastHeardMs;

  /** The time at which the client learned that its session was created. */
  private long createdMs;

  private int cxid;

  SimulatedZkClient(SimulatedEnsemble cluster) {
    this.cluster = cluster;
    this.simulation = cluster.simulation;
  }

  void start() {
    if (cluster.areWritesStopped()) {
      return;
    }
    act();
    simulation.after(simulation.between(0, MAX_PAUSE_MS), this::start);
  }

  private void act() {
    SimulatedZabServer current = server;
    if (current == null || !current.isServingSince(servingPeriod)) {
      connected = false;
      waiting = false;
      connect(cluster.anyServer());
      return;
    }
    if (!connected) {
      return;
    }
    current.sessions().heartbeat(sessionId);
    lastHeardMs = simulation.nowMs();
    checkGuarantees(current);
    if (!waiting && simulation.chance(0.3)) {
      String path = "/e" + sessionId + "-" + ++cxid;
      awaitResponse(
          current,
          cxid,
          created -> {
            if (created) {
              ownedPaths.add(path);
            } else {
              assertFalse(
                  simulation.nowMs() - createdMs < TIMEOUT_MS / 2,
                  () -> "session " + sessionId + " was just created but failed to create " + path);
            }
          });
      current.submit(
          sessionId, cxid, OpCode.CREATE, new Create.Request(path, null, Acl.OPEN, EPHEMERAL));
    }
  }

  private void connect(SimulatedZabServer to) {
    // The connection attempt fails if the server is not serving, or if the client has seen a later
    // zxid than the server has, as in ConnectRequestHandler.
    if (!to.isServing() || to.tree().lastZxid() < seenZxid) {
      server = null;
      return;
    }
    server = to;
    servingPeriod = to.servingPeriod();
    if (sessionId == 0) {
      sessionId = cluster.newSession();
      ownedPaths.clear();
      awaitResponse(
          to,
          0,
          created -> {
            createdMs = simulation.nowMs();
            onConnected();
          });
      to.submit(sessionId, 0, OpCode.CREATE_SESSION, new CreateSession.Request(TIMEOUT_MS));
    } else {
      awaitResponse(to, SimulatedSessionTracker.REVALIDATE_CXID, this::onRevalidated);
      to.revalidate(sessionId, TIMEOUT_MS);
    }
  }

  private void awaitResponse(
      SimulatedZabServer target, int requestCxid, Consumer<Boolean> callback) {
    long requestSessionId = sessionId;
    long requestPeriod = servingPeriod;
    waiting = true;
    target
        .sessions()
        .await(
            sessionId,
            requestCxid,
            response -> {
              if (requestSessionId == sessionId
                  && server == target
                  && requestPeriod == servingPeriod) {
                waiting = false;
                callback.accept(response);
              }
            });
  }

  private void onConnected() {
    connected = true;
    lastHeardMs = simulation.nowMs();
  }

  private void onRevalidated(boolean alive) {
    if (alive) {
      onConnected();
      return;
    }
    // A session may legitimately expire as early as half its timeout after the client's last
    // contact. The client's server may never have forwarded the last heartbeat to the leader.
    long silentMs = simulation.nowMs() - lastHeardMs;
    assertTrue(
        lastHeardMs == 0 || silentMs > TIMEOUT_MS / 2,
        () -> "session " + sessionId + " expired after only " + silentMs + " ms of silence");
    cluster.checker.expirations++;
    sessionId = 0;
    lastHeardMs = 0;
    server = null;
  }

  private void checkGuarantees(SimulatedZabServer connectedServer) {
    long zxid = connectedServer.tree().lastZxid();
    assertTrue(
        zxid >= seenZxid,
        () ->
            "session "
                + sessionId
                + " saw zxid "
                + Zxid.hex(zxid)
                + " after "
                + Zxid.hex(seenZxid));
    seenZxid = zxid;
    if (!connectedServer.tree().sessions().containsKey(sessionId)) {
      return; // the session has expired, which the client learns when it reconnects
    }
    for (String path : ownedPaths) {
      Znode node = connectedServer.tree().image().find(path);
      assertTrue(
          node != null && node.ephemeralOwner() == sessionId,
          () ->
              path
                  + " is missing on server "
                  + connectedServer.id()
                  + " although its session is alive");
    }
  }
}
