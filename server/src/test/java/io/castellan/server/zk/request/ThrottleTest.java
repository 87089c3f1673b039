package io.castellan.server.zk.request;

import static io.castellan.server.zk.session.ConnectionThrottle.Purpose.OPEN;
import static io.castellan.server.zk.session.ConnectionThrottle.Purpose.OPEN_LOCAL;
import static io.castellan.server.zk.session.ConnectionThrottle.Purpose.RESUME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooThrottle;
import io.castellan.server.zk.session.ConnectionThrottle;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the connection throttle and the request throttle. */
class ThrottleTest {
  private static final int THROTTLED = -127;
  private static final int UNIMPLEMENTED = -6;
  private static final int TIMEOUT_MS = 10_000;

  @Test
  void tokenBucketDrainsAndRefillsOverTime() {
    ConnectionThrottle throttle = connections(3, -1, 0, 1, 1);
    assertTrue(throttle.admits(OPEN, 0));
    assertTrue(throttle.admits(RESUME, 0));
    assertTrue(throttle.admits(OPEN, 1));
    assertFalse(throttle.admits(OPEN, 5));
    assertEquals(3, throttle.used());
    assertTrue(throttle.admits(OPEN, 15), "one token is refilled after ten milliseconds");
    assertFalse(throttle.admits(OPEN, 15));
    assertTrue(throttle.admits(OPEN, 10_000));
    assertEquals(1, throttle.used(), "refilling stops at the bucket's capacity");
  }

  @Test
  void newSessionCanCostMoreTokensThanReconnect() {
    ConnectionThrottle throttle = connections(5, -1, 0, 3, 2);
    assertTrue(throttle.admits(OPEN, 0));
    assertFalse(throttle.admits(OPEN, 0));
    assertTrue(throttle.admits(RESUME, 0));
    assertFalse(throttle.admits(RESUME, 0));
    assertEquals(5, throttle.used());
    assertTrue(throttle.admits(OPEN_LOCAL, 10), "one refilled token is enough for a local session");
  }

  @Test
  void emptyBucketRaisesDropProbability() {
    ConnectionThrottle throttle = connections(1, 0, 0.5, 1, 1);
    assertTrue(throttle.admits(OPEN, 0));
    assertFalse(throttle.admits(OPEN, 1));
    assertFalse(throttle.admits(OPEN, 2));
    assertTrue(throttle.refusedShare() > 0);
    assertFalse(throttle.admits(OPEN, 4), "the fixed random value is below the drop probability");
    double most = throttle.refusedShare();
    for (int ms = 1000; ms < 40_000; ms += 1000) {
      throttle.admits(OPEN, ms);
    }
    assertTrue(
        throttle.refusedShare() < most, "the drop probability falls once tokens are refilled");
  }

  @Test
  void throttledConnectionIsClosedWithoutResponse() {
    DrivenServer server =
        new DrivenServer(
            new ZooThrottle(
                new ZooThrottle.Connections(1, 60_000, 1, -1, 0, 0, 0, 1, 1, 1),
                ZooThrottle.Requests.NONE,
                ZooThrottle.Large.NONE));
    var first = server.connect().open(TIMEOUT_MS);
    var second = server.connect().open(TIMEOUT_MS);
    server.settle();
    assertFalse(first.closed);
    assertTrue(second.closed);
    assertEquals(null, second.session);
  }

  @Test
  void requestsOverLimitWaitInOrder() {
    DrivenServer server = limited(new ZooThrottle.Requests(2, true, true, false, 0));
    var client = opened(server);
    for (int xid = 1; xid <= 20; xid++) {
      write(client, xid);
      client.ask(100 + xid, OpCode.GET_DATA, new GetData.Request("/", false)::write);
    }
    server.think();
    assertEquals(0, client.replies.size());
    server.settle();
    assertEquals(40, client.replies.size());
    for (int i = 0; i < 20; i++) {
      assertEquals(i + 1, client.replies.get(2 * i).xid());
      assertEquals(101 + i, client.replies.get(2 * i + 1).xid());
    }
  }

  @Test
  void requestThatWaitsTooLongFailsWithThrottledOp() {
    DrivenServer server = limited(new ZooThrottle.Requests(1, true, true, false, 500));
    var client = opened(server);
    write(client, 1);
    write(client, 2);
    client.ping();
    server.think();
    server.clock.advanceMs(600);
    server.settle();
    assertEquals(List.of(0, THROTTLED, 0), client.errors());
  }

  @Test
  void dropsQueuedRequestOfClosedConnection() {
    DrivenServer server = limited(new ZooThrottle.Requests(1, true, true, false, 0));
    var busy = opened(server);
    var leaving = opened(server);
    write(busy, 1);
    write(leaving, 1);
    leaving.disconnect();
    int before = server.log.size();
    server.settle();
    assertEquals(before + 1, server.log.size(), "only the connected client's write is logged");
    assertEquals(List.of(0), busy.errors());
  }

  @Test
  void requestQueuedLongerThanSessionTimeoutClosesConnection() {
    DrivenServer server = limited(new ZooThrottle.Requests(1, true, true, true, 0));
    var client = opened(server);
    write(client, 1);
    write(client, 2);
    server.think();
    server.clock.advanceMs(TIMEOUT_MS + 1);
    server.settle();
    assertTrue(client.closed);
  }

  @Test
  void requestsAfterDroppedRequestAreNotExecuted() {
    DrivenServer server = limited(new ZooThrottle.Requests(1, true, false, true, 0));
    var busy = server.connect().open(40_000);
    var client = opened(server);
    write(busy, 1);
    write(client, 1);
    server.think();
    server.clock.advanceMs(TIMEOUT_MS - 1);
    write(client, 2);
    server.think();
    server.clock.advanceMs(2); // only the first write has now waited too long
    int before = server.log.size();
    server.settle();
    assertTrue(client.closed);
    assertEquals(List.of(), client.errors());
    assertEquals(before + 1, server.log.size(), "only the other client's write is logged");
  }

  @Test
  void unknownOpcodeReturnsUnimplementedEvenWhenOverdue() {
    DrivenServer server = limited(new ZooThrottle.Requests(1, true, true, false, 500));
    var client = opened(server);
    write(client, 1);
    client.askUnknown(2);
    server.think();
    server.clock.advanceMs(600);
    server.settle();
    assertEquals(List.of(0, UNIMPLEMENTED), client.errors());
    assertTrue(client.closed);
  }

  @Test
  void closeSessionReleasedMidBatchDeletesOutstandingEphemeral() {
    DrivenServer server = limited(new ZooThrottle.Requests(2, true, true, false, 0));
    var other = opened(server);
    var leaving = opened(server);
    write(other, 1);
    leaving.ask(1, OpCode.CREATE, new Create.Request("/e", null, Acl.OPEN, 1)::write);
    leaving.ask(2, OpCode.CLOSE_SESSION, nothing -> {});
    // the first response releases closeSession before the create is applied
    server.settle();
    assertTrue(leaving.closed);
    assertNull(server.ensemble.tree().image().find("/e"));
  }

  private static ConnectionThrottle connections(
      int tokens, int freezeTimeMs, double dropIncrease, int openCost, int resumeCost) {
    return new ConnectionThrottle(
        new ZooThrottle.Connections(
            tokens, 9, 1, freezeTimeMs, dropIncrease, 0.1, 1, openCost, 1, resumeCost),
        () -> 0.3,
        0);
  }

  private static DrivenServer limited(ZooThrottle.Requests requests) {
    return new DrivenServer(
        new ZooThrottle(ZooThrottle.Connections.NONE, requests, ZooThrottle.Large.NONE));
  }

  private static DrivenServer.TestClient opened(DrivenServer server) {
    var client = server.connect().open(TIMEOUT_MS);
    server.settle();
    return client;
  }

  private static void write(DrivenServer.TestClient client, int xid) {
    client.ask(xid, OpCode.CREATE, new Create.Request("/n", null, Acl.OPEN, 2)::write);
  }
}
