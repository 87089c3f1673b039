package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.JmxView;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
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
@ExtendWith(LeakCheck.class)
class JmxTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final String BEANS = "org.apache.ZooKeeperService:*";

  /** The attributes that only Apache ZooKeeper has, with the reason. */
  private static final Map<String, String> STOCK_ONLY =
      Map.ofEntries(
          Map.entry("CommitProcMaxReadBatchSize", "Castellan has no commit processor"),
          Map.entry("CommitProcMaxCommitBatchSize", "Castellan has no commit processor"),
          Map.entry("RequestThrottleStallTime", "throttled requests are queued, not polled"));

  /** Attributes whose values depend on the process or on timing. */
  private static final Set<String> OWN_VALUE =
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
          // Apache ZooKeeper counts the readiness probe's connection at a different time.
          "PacketsReceived",
          "PacketsSent",
          "NumAliveConnections",
          // Only Apache ZooKeeper caches responses.
          "ResponseCachingEnabled");

  @Test
  @SuppressWarnings("try") // the sessions stay open so that the MBeans report them
  void mbeansMatchApache() throws IOException, JMException {
    try (Twins twins = new Twins("jmx")) {
      Twins.Both<RawSession> sessions = twins.ask(JmxTest::load);
      try (RawSession stockSession = sessions.stock();
          RawSession ourSession = sessions.ours();
          JmxView stock = JmxView.of(twins.pids().stock(), BEANS);
          JmxView ours = JmxView.of(twins.pids().ours(), BEANS)) {
        Waiting.until("Castellan's MBeans to be registered", LIMIT, () -> ours.told().size() > 60);
        assertAlike(stock.told(), ours.told());
        assertEquals(
            stock.invoke("InMemoryDataTree", "approximateDataSize"),
            ours.invoke("InMemoryDataTree", "approximateDataSize"));
        assertEquals(1, ours.invoke("InMemoryDataTree", "countEphemerals"));
        ours.invoke("name1=Connections", "terminateSession");
        assertTrue(ourSession.awaitClose());
        Waiting.until(
            "the connection MBean to be unregistered",
            LIMIT,
            () ->
                ours.told().keySet().stream().noneMatch(key -> key.contains("name1=Connections")));
        assertEquals(0, ours.invoke("InMemoryDataTree", "countEphemerals"));
        ours.invoke("_port\\d+$", "resetStatistics");
        assertEquals("long 0", ours.told().get("name0=StandaloneServer_portN/PacketsReceived"));
      }
    }
  }

  private static void assertAlike(Map<String, String> stock, Map<String, String> ours) {
    List<String> differences = new ArrayList<>();
    Map<String, String> beside = new TreeMap<>(ours);
    stock.forEach(
        (key, told) -> {
          String name = key.substring(key.lastIndexOf('/') + 1);
          String mine = beside.remove(key);
          System.out.printf("%-100s Apache %-40s Castellan %s%n", key, told, mine);
          if (STOCK_ONLY.containsKey(name)) {
            assertEquals(null, mine, key);
          } else if (mine == null || !comparable(name, mine).equals(comparable(name, told))) {
            differences.add(key + ": Apache " + told + ", Castellan " + mine);
          }
        });
    assertEquals(List.of(), differences);
    assertEquals(Map.of(), beside, "attributes that only Castellan has");
  }

  /** Returns only the type for attributes whose values cannot match. */
  private static String comparable(String name, String told) {
    return OWN_VALUE.contains(name) ? told.split(" ", 2)[0] : told;
  }

  private static RawSession load(int port) {
    RawSession session = RawSession.open(port);
    session.ask(
        Ops.create("/a", "some data"),
        Ops.create(1, "/a/e", null, Ops.OPEN, 1),
        Ops.read(4, "/a", true),
        Ops.read(8, "/a", true));
    return session;
  }
}
