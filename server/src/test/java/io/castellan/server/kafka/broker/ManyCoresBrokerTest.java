package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.testing.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a broker with the default config on a 64-core machine spreads its work evenly. */
@Tag("slow")
class ManyCoresBrokerTest {
  private static final int EVENT_LOOPS = 63;
  private static final int STORAGE_LANES = 32;

  @Test
  void threadsStartOnDemandAndShareConnectionsAndPartitionsEvenly(@TempDir Path dir)
      throws Exception {
    Path output = dir.resolve("output.log");
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:ActiveProcessorCount=64",
                "-XX:TieredStopAtLevel=1",
                "-XX:CICompilerCount=1",
                "-XX:+UseSerialGC",
                "-Dcastellan.metadata=" + System.getProperty("castellan.metadata", ""),
                "-cp",
                System.getProperty("java.class.path"),
                ManyCoresBrokerTest.class.getName(),
                dir.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean passed = java.waitFor(2, TimeUnit.MINUTES) && java.exitValue() == 0;
      assertTrue(passed, Files.readString(output));
    } finally {
      java.destroyForcibly();
    }
  }

  /** Runs the checks in the JVM that has 64 cores. Takes the data directory. */
  public static void main(String[] arguments) throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    try (SingleBrokerTestCluster cluster =
        new SingleBrokerTestCluster(Path.of(arguments[0]), Map.of())) {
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
                .filter(sample ->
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
      Await.strictly(() -> countThreads("storage-", before) == STORAGE_LANES);
    }
  }

  private static long countThreads(String prefixPattern, Set<Thread> excluded) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread ->
            !excluded.contains(thread) && thread.getName().matches(prefixPattern + "\\d+"))
        .count();
  }
}
