package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.Simulation;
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
final class RovingClient {
  static final int TIMEOUT_MS = 4000;
  private static final long MOST_PAUSE_MS = 200;
  private static final int EPHEMERAL = 1;

  private final ZabWorld world;
  private final Simulation simulation;
  private final Set<String> owned = new LinkedHashSet<>();
  private @Nullable ZabServer server;
  private long service;
  private boolean connected;
  private boolean waits;
  private long sessionId;
  private long seenZxid;
  private long heardMs;

  /** When the client learned that its session was created. */
  private long madeMs;

  private int cxid;

  RovingClient(ZabWorld world) {
    this.world = world;
    this.simulation = world.simulation;
  }

  void start() {
    if (world.isQuiet()) {
      return;
    }
    act();
    simulation.after(simulation.between(0, MOST_PAUSE_MS), this::start);
  }

  private void act() {
    ZabServer now = server;
    if (now == null || !now.serves(service)) {
      connected = false;
      waits = false;
      connect(world.anyServer());
      return;
    }
    if (!connected) {
      return;
    }
    now.sessions().hear(sessionId);
    heardMs = simulation.nowMs();
    look(now);
    if (!waits && simulation.chance(0.3)) {
      String path = "/e" + sessionId + "-" + ++cxid;
      ask(
          now,
          cxid,
          made -> {
            if (made) {
              owned.add(path);
            } else {
              assertFalse(
                  simulation.nowMs() - madeMs < TIMEOUT_MS / 2,
                  () -> "session " + sessionId + " was just created but failed to create " + path);
            }
          });
      now.ask(sessionId, cxid, OpCode.CREATE, new Create.Request(path, null, Acl.OPEN, EPHEMERAL));
    }
  }

  private void connect(ZabServer to) {
    // As in ConnectRequestHandler, a server rejects a client that has seen a later zxid.
    if (!to.isServing() || to.tree().lastZxid() < seenZxid) {
      server = null;
      return;
    }
    server = to;
    service = to.service();
    if (sessionId == 0) {
      sessionId = world.newSession();
      owned.clear();
      ask(
          to,
          0,
          made -> {
            madeMs = simulation.nowMs();
            enter();
          });
      to.ask(sessionId, 0, OpCode.CREATE_SESSION, new CreateSession.Request(TIMEOUT_MS));
    } else {
      ask(to, SessionDesk.RESUME, this::onChecked);
      to.resume(sessionId, TIMEOUT_MS);
    }
  }

  private void ask(ZabServer of, int request, Consumer<Boolean> then) {
    long asked = sessionId;
    long during = service;
    waits = true;
    of.sessions()
        .await(
            sessionId,
            request,
            answer -> {
              if (asked == sessionId && server == of && during == service) {
                waits = false;
                then.accept(answer);
              }
            });
  }

  private void enter() {
    connected = true;
    heardMs = simulation.nowMs();
  }

  private void onChecked(boolean alive) {
    if (alive) {
      enter();
      return;
    }
    // The last heartbeat may not have been forwarded to the leader.
    long silentMs = simulation.nowMs() - heardMs;
    assertTrue(
        heardMs == 0 || silentMs > TIMEOUT_MS / 2,
        () -> "session " + sessionId + " expired after only " + silentMs + " ms of silence");
    world.ledger.expirations++;
    sessionId = 0;
    heardMs = 0;
    server = null;
  }

  private void look(ZabServer at) {
    long zxid = at.tree().lastZxid();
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
    if (!at.tree().sessions().containsKey(sessionId)) {
      return; // the client learns of the expiry when it reconnects
    }
    for (String path : owned) {
      Znode node = at.tree().image().find(path);
      assertTrue(
          node != null && node.ephemeralOwner() == sessionId,
          () -> path + " is missing on server " + at.id() + " although its session is alive");
    }
  }
}
