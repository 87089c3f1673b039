package io.castellan.server.zk.peer.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class UnansweredCallsTest {
  private final UnansweredCalls calls = new UnansweredCalls(1);

  @Test
  void reportsMissingConnectBackOncePerMinute() {
    String unanswered =
        "Server 3 accepts election connections but does not connect back. Check that server.1 in"
            + " its config resolves to this host, and that no other server has myid 1";
    assertNull(calls.onCalled(3, 0));
    assertNull(calls.onCalled(3, UnansweredCalls.PATIENCE_MS - 1));
    assertEquals(unanswered, calls.onCalled(3, UnansweredCalls.PATIENCE_MS));
    assertNull(calls.onCalled(3, UnansweredCalls.PAUSE_MS));
    long againMs = UnansweredCalls.PATIENCE_MS + UnansweredCalls.PAUSE_MS;
    assertEquals(unanswered, calls.onCalled(3, againMs));
  }

  @Test
  void stopsReportingOnceServerConnects() {
    assertNull(calls.onCalled(3, 0));
    calls.forget(3);
    assertNull(calls.onCalled(3, UnansweredCalls.PATIENCE_MS));
    assertNull(calls.onCalled(2, UnansweredCalls.PATIENCE_MS), "each server is tracked separately");
  }
}
