package io.castellan.server.zk.request;

import static io.castellan.server.zk.session.ZkConnectionThrottle.ConnectType.NEW_GLOBAL_SESSION;
import static io.castellan.server.zk.session.ZkConnectionThrottle.ConnectType.NEW_LOCAL_SESSION;
import static io.castellan.server.zk.session.ZkConnectionThrottle.ConnectType.RECONNECT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooThrottle;
import io.castellan.server.zk.session.ZkConnectionThrottle;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the connection throttle and the request throttle. */
class ZkThrottlingTest {
  private static final int THROTTLED = -127;
  private static final int UNIMPLEMENTED = -6;
  private static final int TIMEOUT_MS = 10_000;

  @Test
  void tokenBucketDrainsAndRefillsOverTime() {
    ZkConnectionThrottle throttle = connectionThrottle(3, -1, 0, 1, 1);
    assertTrue(throttle.tryAdmit(NEW_GLOBAL_SESSION, 0));
    assertTrue(throttle.tryAdmit(RECONNECT, 0));
    assertTrue(throttle.tryAdmit(NEW_GLOBAL_SESSION, 1));
    assertFalse(throttle.tryAdmit(NEW_GLOBAL_SESSION, 5));
    assertEquals(3, throttle.tokenDeficit());
    assertTrue(
        throttle.tryAdmit(NEW_GLOBAL_SESSION, 15), "one token is refilled after ten milliseconds");
    assertFalse(throttle.tryAdmit(NEW_GLOBAL_SESSION, 15));
    assertTrue(throttle.tryAdmit(NEW_GLOBAL_SESSION, 10_000));
    assertEquals(1, throttle.tokenDeficit(), "refilling stops at the bucket's capacity");
  }

  @Test
  void newSessionCanBeConfiguredToCostMoreThrottleTokensThanReconnect() {
    ZkConnectionThrottle throttle = connectionThrottle(5, -1, 0, 3, 2);
    assertTrue(throttle.tryAdmit(NEW_GLOBAL_SESSION, 0));
    assertFalse(throttle.tryAdmit(NEW_GLOBAL_SESSION, 0));
    assertTrue(throttle.tryAdmit(RECONNECT, 0));
    assertFalse(throttle.tryAdmit(RECONNECT, 0));
    assertEquals(5, throttle.tokenDeficit());
    assertTrue(
        throttle.tryAdmit(NEW_LOCAL_SESSION, 10),
        "one refilled token is enough for a local session");
  }

  @Test
  void emptyTokenBucketRaisesProbabilityOfDroppingConnections() {
    ZkConnectionThrottle throttle = connectionThrottle(1, 0, 0.5, 1, 1);
    assertTrue(throttle.tryAdmit(NEW_GLOBAL_SESSION, 0));
    assertFalse(throttle.tryAdmit(NEW_GLOBAL_SESSION, 1));
    assertFalse(throttle.tryAdmit(NEW_GLOBAL_SESSION, 2));
    assertTrue(throttle.dropProbability() > 0);
    assertFalse(
        throttle.tryAdmit(NEW_GLOBAL_SESSION, 4),
        "the fixed random value is below the drop probability");
    double peakDropProbability = throttle.dropProbability();
    for (int ms = 1000; ms < 40_000; ms += 1000) {
      throttle.tryAdmit(NEW_GLOBAL_SESSION, ms);
    }
    assertTrue(
        throttle.dropProbability() < peakDropProbability,
        "the drop probability falls once tokens are refilled");
  }

  @Test
  void throttledConnectionIsClosedWithoutResponse() {
    DeterministicZkServer server =
        new DeterministicZkServer(
            new ZooThrottle(
                new ZooThrottle.Connections(1, 60_000, 1, -1, 0, 0, 0, 1, 1, 1),
                ZooThrottle.Requests.NONE,
                ZooThrottle.Large.NONE));
    var first = server.connect().open(TIMEOUT_MS);
    var second = server.connect().open(TIMEOUT_MS);
    server.runUntilIdle();
    assertFalse(first.closed);
    assertTrue(second.closed);
    assertEquals(null, second.session);
  }

  @Test
  void throttledRequestsAreProcessedInOrder() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(2, true, true, false, 0));
    var client = openSession(server);
    for (int xid = 1; xid <= 20; xid++) {
      write(client, xid);
      client.send(100 + xid, OpCode.GET_DATA, new GetData.Request("/", false)::write);
    }
    server.runEnsembleLane();
    assertEquals(0, client.replies.size());
    server.runUntilIdle();
    assertEquals(40, client.replies.size());
    for (int i = 0; i < 20; i++) {
      assertEquals(i + 1, client.replies.get(2 * i).xid());
      assertEquals(101 + i, client.replies.get(2 * i + 1).xid());
    }
  }

  @Test
  void requestThatWaitsTooLongFailsWithThrottledOp() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(1, true, true, false, 500));
    var client = openSession(server);
    write(client, 1);
    write(client, 2);
    client.ping();
    server.runEnsembleLane();
    server.clock.advanceMs(600);
    server.runUntilIdle();
    assertEquals(List.of(0, THROTTLED, 0), client.errors());
  }

  @Test
  void dropsQueuedRequestOfClosedConnection() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(1, true, true, false, 0));
    var busy = openSession(server);
    var leaving = openSession(server);
    write(busy, 1);
    write(leaving, 1);
    leaving.disconnect();
    int before = server.log.size();
    server.runUntilIdle();
    assertEquals(before + 1, server.log.size(), "only the connected client's write is logged");
    assertEquals(List.of(0), busy.errors());
  }

  @Test
  void requestQueuedLongerThanSessionTimeoutClosesConnection() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(1, true, true, true, 0));
    var client = openSession(server);
    write(client, 1);
    write(client, 2);
    server.runEnsembleLane();
    server.clock.advanceMs(TIMEOUT_MS + 1);
    server.runUntilIdle();
    assertTrue(client.closed);
  }

  @Test
  void droppingStaleRequestAlsoDropsLaterRequestsOnSameConnection() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(1, true, false, true, 0));
    var busy = server.connect().open(40_000);
    var client = openSession(server);
    write(busy, 1);
    write(client, 1);
    server.runEnsembleLane();
    server.clock.advanceMs(TIMEOUT_MS - 1);
    write(client, 2);
    server.runEnsembleLane();
    // The client's first write has now been queued for longer than the session timeout, but its
    // second write has not.
    server.clock.advanceMs(2);
    int before = server.log.size();
    server.runUntilIdle();
    assertTrue(client.closed);
    assertEquals(List.of(), client.errors());
    assertEquals(before + 1, server.log.size(), "only the other client's write is logged");
  }

  @Test
  void unknownOpcodeReturnsUnimplementedRatherThanThrottledOp() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(1, true, true, false, 500));
    var client = openSession(server);
    write(client, 1);
    client.sendUnknownOpcode(2);
    server.runEnsembleLane();
    server.clock.advanceMs(600);
    server.runUntilIdle();
    assertEquals(List.of(0, UNIMPLEMENTED), client.errors());
    assertTrue(client.closed);
  }

  @Test
  void closeSessionDeletesEphemeralZnodeWhoseCreateIsStillInFlight() {
    DeterministicZkServer server =
        serverWithRequestThrottle(new ZooThrottle.Requests(2, true, true, false, 0));
    var other = openSession(server);
    var leaving = openSession(server);
    write(other, 1);
    leaving.send(1, OpCode.CREATE, new Create.Request("/e", null, Acl.OPEN, 1)::write);
    leaving.send(2, OpCode.CLOSE_SESSION, nothing -> {});
    // The throttle allows two requests in flight: the other client's write and the create.
    // closeSession is dispatched as soon as the other client's write completes, while the create is
    // still unapplied.
    server.runUntilIdle();
    assertTrue(leaving.closed);
    assertNull(server.ensemble.tree().image().find("/e"));
  }

  private static ZkConnectionThrottle connectionThrottle(
      int tokens, int freezeTimeMs, double dropIncrease, int openCost, int resumeCost) {
    return new ZkConnectionThrottle(
        new ZooThrottle.Connections(
            tokens, 9, 1, freezeTimeMs, dropIncrease, 0.1, 1, openCost, 1, resumeCost),
        () -> 0.3,
        0);
  }

  private static DeterministicZkServer serverWithRequestThrottle(ZooThrottle.Requests requests) {
    return new DeterministicZkServer(
        new ZooThrottle(ZooThrottle.Connections.NONE, requests, ZooThrottle.Large.NONE));
  }

  private static DeterministicZkServer.TestClient openSession(DeterministicZkServer server) {
    var client = server.connect().open(TIMEOUT_MS);
    server.runUntilIdle();
    return client;
  }

  private static void write(DeterministicZkServer.TestClient client, int xid) {
    client.send(xid, OpCode.CREATE, new Create.Request("/n", null, Acl.OPEN, 2)::write);
  }
}
