package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.management.JMException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that a JMX client sees the same MBean names, attributes, types and values as on Apache
 * ZooKeeper after the same requests.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkJmxCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String BEANS = "org.apache.ZooKeeperService:*";

  /**
   * The MBean attributes that Apache ZooKeeper has and Castellan lacks, each mapped to the reason
   * why Castellan lacks it.
   */
  private static final Map<String, String> APACHE_ONLY =
      Map.ofEntries(
          Map.entry("CommitProcMaxReadBatchSize", "Castellan has no commit processor"),
          Map.entry("CommitProcMaxCommitBatchSize", "Castellan has no commit processor"),
          Map.entry("RequestThrottleStallTime", "throttled requests are queued, not polled"));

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
  // the sessions in the try-with-resources are never referenced; they stay open so that the MBeans
  // report them
  @SuppressWarnings("try")
  void mbeansMatchApache() throws IOException, JMException {
    try (ApacheAndCastellanZkServers servers = new ApacheAndCastellanZkServers("jmx")) {
      ApacheAndCastellanZkServers.ResultPair<RawZkSession> sessions =
          servers.onBoth(ZkJmxCompatTest::load);
      try (RawZkSession apacheSession = sessions.apache();
          RawZkSession castellanSession = sessions.castellan();
          JmxClient apache = JmxClient.attach(servers.pids().apache(), BEANS);
          JmxClient castellan = JmxClient.attach(servers.pids().castellan(), BEANS)) {
        Await.until(
            "Castellan's MBeans to be registered", TIMEOUT, () -> castellan.describe().size() > 60);
        assertSameAttributes(apache.describe(), castellan.describe());
        assertEquals(
            apache.invoke("InMemoryDataTree", "approximateDataSize"),
            castellan.invoke("InMemoryDataTree", "approximateDataSize"));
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

  private static void assertSameAttributes(
      Map<String, String> apache, Map<String, String> castellan) {
    List<String> differences = new ArrayList<>();
    Map<String, String> unmatched = new TreeMap<>(castellan);
    apache.forEach(
        (key, value) -> {
          String name = key.substring(key.lastIndexOf('/') + 1);
          String actual = unmatched.remove(key);
          System.out.printf("%-100s Apache %-40s Castellan %s%n", key, value, actual);
          if (APACHE_ONLY.containsKey(name)) {
            assertEquals(null, actual, key);
          } else if (actual == null || !comparable(name, actual).equals(comparable(name, value))) {
            differences.add(key + ": Apache " + value + ", Castellan " + actual);
          }
        });
    assertEquals(List.of(), differences);
    assertEquals(Map.of(), unmatched, "attributes that only Castellan has");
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
