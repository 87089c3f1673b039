package io.castellan.server.zk.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.SetWatches;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests session creation, reconnection and expiry with a manual clock. */
class ZkSessionLifecycleTest {
  private static final int TIMEOUT_MS = 10_000;
  private static final int EPHEMERAL = 1;

  private final DeterministicZkServer server = new DeterministicZkServer();

  @Test
  void activeSessionSurvivesAndIdleSessionExpires() {
    var active = openSession();
    var idle = openSession();
    for (int i = 0; i < 5; i++) {
      server.advanceTime(TIMEOUT_MS / 2);
      active.ping();
      server.runUntilIdle();
    }
    assertFalse(active.closed);
    assertTrue(idle.closed);
    assertEquals(1, server.ensemble.sessions().count());
  }

  @Test
  void wallClockJumpsDoNotAffectSessionExpiry() {
    var active = openSession();
    var idle = openSession();
    for (long hours : new long[] {5, -11, 24 * 365, -24 * 365}) {
      server.clock.jumpWallClockMs(TimeUnit.HOURS.toMillis(hours));
      server.advanceTime(1000);
      active.ping();
      server.runUntilIdle();
    }
    assertFalse(active.closed, "wall clock jumps must not expire a session");
    assertFalse(idle.closed);
    server.advanceTime(TIMEOUT_MS + DeterministicZkServer.TICK_MS);
    assertTrue(idle.closed, "wall clock jumps must not extend a session");
  }

  @Test
  void sessionSurvivesLongServerPauseIfClientPingsAfterwards() {
    var active = openSession();
    var idle = openSession();
    server.clock.advanceMs(TimeUnit.HOURS.toMillis(3));
    // The clock jump above simulates a long server pause. Now run the server's overdue tasks before
    // any client has sent a ping.
    server.runUntilIdle();
    assertFalse(active.closed);
    active.ping();
    server.advanceTime(TIMEOUT_MS);
    active.ping();
    server.advanceTime(DeterministicZkServer.TICK_MS * 2);
    assertFalse(active.closed);
    assertTrue(idle.closed);
  }

  @Test
  void repeatedCloseSessionLogsOneTransaction() {
    var client = openSession();
    client.send(1, OpCode.CREATE, new Create.Request("/e", null, Acl.OPEN, EPHEMERAL)::write);
    client.send(2, OpCode.CLOSE_SESSION, writer -> {});
    client.send(3, OpCode.CLOSE_SESSION, writer -> {});
    server.runUntilIdle();
    assertEquals(List.of(0, 0), client.errors());
    assertTrue(client.closed);
    assertEquals(1, closeSessionTxnCount());
  }

  @Test
  void closeSessionRacingWithExpiryLogsOneTransaction() {
    var client = openSession();
    server.clock.advanceMs(TIMEOUT_MS + DeterministicZkServer.TICK_MS);
    server.advanceTime(1);
    client.send(1, OpCode.CLOSE_SESSION, writer -> {});
    server.runUntilIdle();
    server.advanceTime(3 * TIMEOUT_MS);
    assertEquals(1, closeSessionTxnCount());
  }

  @Test
  void reconnectToClosingSessionReportsItExpired() {
    var first = openSession();
    first.send(1, OpCode.CLOSE_SESSION, writer -> {});
    // the closeSession transaction is prepared but not yet fsynced
    server.runEnsembleLane();
    var second = server.connect().resume(first.session());
    server.runUntilIdle();
    assertEquals(0, second.session().sessionId());
    assertEquals(0, second.session().timeoutMs());
    assertTrue(second.closed);
    assertEquals(List.of(0), first.errors());
  }

  @Test
  void connectWithWrongSessionPasswordLeavesExistingConnectionOpen() {
    var owner = openSession();
    byte[] wrong = owner.session().password().clone();
    wrong[3]++;
    var wrongPasswordClient =
        server
            .connect()
            .open(new Connect.Request(0, 0, TIMEOUT_MS, owner.session().sessionId(), wrong, false));
    server.runUntilIdle();
    assertEquals(0, wrongPasswordClient.session().sessionId());
    assertTrue(wrongPasswordClient.closed);
    assertFalse(owner.closed);
    owner.ping();
    server.runUntilIdle();
    assertEquals(List.of(0), owner.errors());
  }

  @Test
  void resumingSessionOnNewConnectionClosesOldConnection() {
    var first = openSession();
    first.send(1, OpCode.CREATE, new Create.Request("/a", null, Acl.OPEN, EPHEMERAL)::write);
    var second = server.connect().resume(first.session());
    server.runUntilIdle();
    assertTrue(first.closed);
    assertEquals(first.session().sessionId(), second.session().sessionId());
    second.send(1, OpCode.GET_DATA, new GetData.Request("/a", false)::write);
    server.runUntilIdle();
    assertEquals(List.of(0), second.errors(), "the first connection's write was applied");
  }

  @Test
  void sessionOutlivesConnectionUntilTimeout() {
    var first = openSession();
    first.disconnect();
    server.advanceTime(TIMEOUT_MS - 1000);
    var second = server.connect().resume(first.session());
    server.runUntilIdle();
    assertNotEquals(0, second.session().sessionId());
    second.disconnect();
    server.advanceTime(TIMEOUT_MS + DeterministicZkServer.TICK_MS);
    var third = server.connect().resume(first.session());
    server.runUntilIdle();
    assertEquals(0, third.session().sessionId());
  }

  @Test
  void reconnectRenegotiatesSessionTimeout() {
    var first = server.connect().open(1);
    server.runUntilIdle();
    assertEquals(2 * DeterministicZkServer.TICK_MS, first.session().timeoutMs());
    Connect.Response old = first.session();
    var second =
        server
            .connect()
            .open(
                new Connect.Request(
                    0, 0, Integer.MAX_VALUE, old.sessionId(), old.password(), null));
    server.runUntilIdle();
    assertEquals(20 * DeterministicZkServer.TICK_MS, second.session().timeoutMs());
    assertEquals(
        null,
        second.session().readOnly(),
        "the response omits the read-only flag if the request did");
    server.advanceTime(19 * DeterministicZkServer.TICK_MS);
    assertFalse(second.closed);
  }

  @Test
  void setWatchesSendsMissedEvents() {
    var first = openSession();
    first.send(1, OpCode.CREATE, new Create.Request("/w", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();
    long lastSeenZxid = server.ensemble.tree().lastZxid();
    first.disconnect();
    var other = openSession();
    other.send(1, OpCode.CREATE, new Create.Request("/w/child", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();
    var reconnected = server.connect().resume(first.session());
    reconnected.send(
        -8,
        OpCode.SET_WATCHES,
        new SetWatches.Request(lastSeenZxid, List.of("/w"), List.of("/new"), List.of("/w"))::write);
    server.runUntilIdle();
    assertEquals(1, reconnected.events.size(), "only the child watch fires; the data is unchanged");
    other.send(2, OpCode.CREATE, new Create.Request("/new", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();
    assertEquals(2, reconnected.events.size());
  }

  @Test
  void echoesClientXidsEvenIfTheyWrapOrRepeat() {
    var client = openSession();
    int[] xids = {Integer.MAX_VALUE - 1, Integer.MAX_VALUE, 1, 2, Integer.MIN_VALUE, 7, 7};
    for (int xid : xids) {
      client.send(xid, OpCode.CREATE, new Create.Request("/x", null, Acl.OPEN, 2)::write);
      client.send(xid, OpCode.GET_DATA, new GetData.Request("/", false)::write);
    }
    server.runUntilIdle();
    assertEquals(2 * xids.length, client.replies.size());
    for (int i = 0; i < xids.length; i++) {
      assertEquals(xids[i], client.replies.get(2 * i).xid());
      assertEquals(xids[i], client.replies.get(2 * i + 1).xid());
    }
  }

  @Test
  void requestsPipelinedBehindConnectRequestSucceedAfterSessionIsCreated() {
    var eager = server.connect();
    eager.open(TIMEOUT_MS);
    eager.send(1, OpCode.CREATE, new Create.Request("/eager", null, Acl.OPEN, EPHEMERAL)::write);
    eager.send(2, OpCode.GET_DATA, new GetData.Request("/eager", false)::write);
    assertEquals(List.of(), eager.replies);
    server.runUntilIdle();
    assertEquals(List.of(0, 0), eager.errors());
  }

  private DeterministicZkServer.TestClient openSession() {
    var client = server.connect().open(TIMEOUT_MS);
    server.runUntilIdle();
    return client;
  }

  private long closeSessionTxnCount() {
    return server.log.stream().filter(txn -> txn.txn() instanceof CloseSessionTxn).count();
  }
}
