package io.castellan.server.zk.quorum.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class OneWayPeerDetectorTest {
  private final OneWayPeerDetector detector = new OneWayPeerDetector(1);

  @Test
  void logsErrorOncePerMinuteWhilePeerWithHigherIdDoesNotConnectBack() {
    String expected =
        "Server 3 accepts election connections but does not connect back. Check that server.1 in"
            + " its config resolves to this host, and that no other server has myid 1 fault=ONE_WAY_PEER";
    assertNull(detector.onConnectBackRequested(3, 0));
    assertNull(detector.onConnectBackRequested(3, OneWayPeerDetector.TIMEOUT_MS - 1));
    assertEquals(expected, detector.onConnectBackRequested(3, OneWayPeerDetector.TIMEOUT_MS));
    assertNull(detector.onConnectBackRequested(3, OneWayPeerDetector.REPORT_INTERVAL_MS));
    long againMs = OneWayPeerDetector.TIMEOUT_MS + OneWayPeerDetector.REPORT_INTERVAL_MS;
    assertEquals(expected, detector.onConnectBackRequested(3, againMs));
  }

  @Test
  void oneLostRequestAfterNetworkOutageIsNotReportedAsConfigError() {
    assertNull(detector.onConnectBackRequested(3, 0));
    assertNull(detector.onConnectBackRequested(3, 12_800));
    assertNotNull(detector.onConnectBackRequested(3, 38_400));
  }

  @Test
  void stopsReportingOneWayConnectionOncePeerConnectsBack() {
    assertNull(detector.onConnectBackRequested(3, 0));
    assertNull(detector.onConnectBackRequested(3, 1));
    assertNull(
        detector.onConnectBackRequested(2, OneWayPeerDetector.TIMEOUT_MS),
        "each server is tracked separately");
    detector.clear(3);
    assertNull(detector.onConnectBackRequested(3, OneWayPeerDetector.TIMEOUT_MS));
  }
}
