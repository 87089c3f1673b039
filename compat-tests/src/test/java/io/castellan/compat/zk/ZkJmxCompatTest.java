package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.management.JMException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that a JMX client sees the same MBean names, attributes, types and values as on Apache
 * ZooKeeper after the same requests.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("MBeans")
class ZkJmxCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String BEANS = "org.apache.ZooKeeperService:*";

  /** Attributes whose values depend on the process or on timing. */
  private static final Set<String> VARIABLE_ATTRIBUTES =
      Set.of(
          "Version",
          "StartTime",
          "ClientPort",
          "SourceIP",
          "StartedTime",
          "SessionId",
          "LastResponseTime",
          "TxnLogElapsedSyncTime",
          "AvgRequestLatency",
          "MaxRequestLatency",
          "MinRequestLatency",
          "AvgLatency",
          "MaxLatency",
          "MinLatency",
          "LastLatency",
          // The packet and connection counts differ, because Apache ZooKeeper counts the test's
          // readiness probe connection at a different time than Castellan.
          "PacketsReceived",
          "PacketsSent",
          "NumAliveConnections",
          // ResponseCachingEnabled differs, because Apache ZooKeeper has a response cache and
          // Castellan does not.
          "ResponseCachingEnabled");

  @Test
  void mbeansMatchApache() throws Exception {
    try (ApacheAndCastellanZkServers servers = new ApacheAndCastellanZkServers()) {
      List<String> expected =
          Recordings.lines(
              ApacheAndCastellanZkServers.recording("mbeans"),
              () -> describeApache(servers.apache()));
      try (RawZkSession castellanSession = load(servers.castellan().port());
          JmxClient castellan = JmxClient.attach(servers.castellan().process().pid(), BEANS)) {
        Await.eventually(
            "the same MBeans",
            TIMEOUT,
            () ->
                ApacheAndCastellanZkServers.assertSameLines(
                    expected, describe(castellan, Set.of()), "MBeans"));
        assertEquals(1, castellan.invoke("InMemoryDataTree", "countEphemerals"));
        castellan.invoke("name1=Connections", "terminateSession");
        assertTrue(castellanSession.awaitClose());
        Await.until(
            "the connection MBean to be unregistered",
            TIMEOUT,
            () ->
                castellan.describe().keySet().stream()
                    .noneMatch(key -> key.contains("name1=Connections")));
        assertEquals(0, castellan.invoke("InMemoryDataTree", "countEphemerals"));
        castellan.invoke("_port\\d+$", "resetStatistics");
        assertEquals(
            "long 0", castellan.describe().get("name0=StandaloneServer_portN/PacketsReceived"));
      }
    }
  }

  // The session stays open so that the MBeans report it.
  @SuppressWarnings("try")
  private static List<String> describeApache(ApacheAndCastellanZkServers.Server server)
      throws IOException, JMException {
    try (RawZkSession session = load(server.port());
        JmxClient beans = JmxClient.attach(server.process().pid(), BEANS)) {
      return describe(beans, KnownMissingZkMetrics.ATTRIBUTES);
    }
  }

  private static List<String> describe(JmxClient beans, Set<String> omitted)
      throws IOException, JMException {
    List<String> lines = new ArrayList<>();
    beans
        .describe()
        .forEach((key, value) -> {
          String name = key.substring(key.lastIndexOf('/') + 1);
          if (!omitted.contains(name)) {
            lines.add(key + " " + comparable(name, value));
          }
        });
    lines.add("approximateDataSize() = " + beans.invoke("InMemoryDataTree", "approximateDataSize"));
    return lines;
  }

  /**
   * Returns the part of an MBean attribute that is compared: its type and value, or only its type
   * if the value varies between processes or runs.
   */
  private static String comparable(String name, String value) {
    return VARIABLE_ATTRIBUTES.contains(name) ? value.split(" ", 2)[0] : value;
  }

  private static RawZkSession load(int port) {
    RawZkSession session = RawZkSession.open(port);
    session.exchange(
        RawZkRequestFactory.create("/a", "some data"),
        RawZkRequestFactory.create(1, "/a/e", null, RawZkRequestFactory.OPEN, 1),
        RawZkRequestFactory.read(4, "/a", true),
        RawZkRequestFactory.read(8, "/a", true));
    return session;
  }
}
