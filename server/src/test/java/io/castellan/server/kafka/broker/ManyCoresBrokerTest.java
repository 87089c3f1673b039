package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.metrics.prometheus.PrometheusSample;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a broker with the thread counts of a 64-core machine spreads its work evenly. */
class ManyCoresBrokerTest {
  private static final String EVENT_LOOPS_PROPERTY = "castellan.network.threads";
  private static final int EVENT_LOOPS = 63;
  private static final int STORAGE_LANES = 32;

  @TempDir Path dir;

  @Test
  void threadsStartOnDemandAndShareConnectionsAndPartitionsEvenly() throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    try (SingleBrokerTestCluster cluster = start()) {
      assertEquals(0, countThreads("storage-", before));
      assertTrue(countThreads("kafka-\\d+-", before) < EVENT_LOOPS / 4);

      int port = Integer.parseInt(cluster.bootstrap().substring("127.0.0.1:".length()));
      List<RawKafkaClient> clients = new ArrayList<>();
      try {
        for (int i = 0; i < 2 * EVENT_LOOPS; i++) {
          RawKafkaClient client =
              new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
          clients.add(client);
          int id =
              client.send(ApiKey.API_VERSIONS, 3, new ApiVersions.Request("test", "1.0", null, -1));
          client.receive(ApiKey.API_VERSIONS, 3, id);
        }
        List<Double> connections =
            PrometheusSample.scrape(List.of(cluster.brokerMetrics())).stream()
                .filter(
                    sample ->
                        sample.name().equals("kafka_server_socket_server_metrics_connection_count"))
                .map(sample -> sample.value())
                .toList();
        assertEquals(Collections.nCopies(EVENT_LOOPS, 2.0), connections);
      } finally {
        for (RawKafkaClient client : clients) {
          client.close();
        }
      }

      // A storage lane starts its thread when it gets its first partition. If 32 partitions start
      // 32 threads, each lane got exactly one partition.
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
        admin.createTopics(List.of(new NewTopic("t", STORAGE_LANES, (short) 1))).all().get();
      }
      ThreeBrokerTestCluster.await(() -> countThreads("storage-", before) == STORAGE_LANES);
    }
  }

  /**
   * Starts the broker with the event loop count from its config. The build sets a system property
   * that would override that count, so the property is cleared during startup.
   */
  private SingleBrokerTestCluster start() throws Exception {
    String property = System.clearProperty(EVENT_LOOPS_PROPERTY);
    try {
      return new SingleBrokerTestCluster(
          dir,
          Map.of(
              EVENT_LOOPS_PROPERTY,
              Integer.toString(EVENT_LOOPS),
              "castellan.storage.threads.per.data.dir",
              Integer.toString(STORAGE_LANES)));
    } finally {
      if (property != null) {
        System.setProperty(EVENT_LOOPS_PROPERTY, property);
      }
    }
  }

  private static long countThreads(String prefixPattern, Set<Thread> excluded) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread ->
                !excluded.contains(thread) && thread.getName().matches(prefixPattern + "\\d+"))
        .count();
  }
}
