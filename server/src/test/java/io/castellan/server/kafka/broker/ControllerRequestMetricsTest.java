package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.kraft.ControllerMonitoring;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.JmxExport;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a KRaft controller's requests are in its node's request metrics. */
@Timeout(120)
@ExtendWith(JmxExport.class)
class ControllerRequestMetricsTest {
  private final String controllerAddress = "127.0.0.1:" + FreePorts.free();
  private final String brokerAddress = "127.0.0.1:" + FreePorts.free();

  @TempDir Path directory;

  @Test
  void controllerAndBrokerEachCountAForwardedRequest() throws Exception {
    try (KraftNode node =
            KraftNode.start(
                config(1, "controller", "CONTROLLER://" + controllerAddress), (lane, cause) -> {});
        ControllerMonitoring controller = ControllerMonitoring.start(node, (lane, cause) -> {});
        KafkaBroker broker = startBroker(config(2, "broker", "PLAINTEXT://" + brokerAddress))) {
      createTopic();

      assertEquals(1, successes(broker.metrics(), "CreateTopics"));
      assertEquals(1, successes(controller, "CreateTopics"));
      assertEquals(0, successes(broker.metrics(), "BrokerHeartbeat"));
      assertTrue(successes(controller, "BrokerHeartbeat") > 0);
      Await.strictly(() -> remoteFetchMicros(controller) > 0);
    }
  }

  /** Returns how long the controller has held the fetches of the metadata log. */
  private static long remoteFetchMicros(ServerMetricsReader metrics) {
    return metrics.read().join().families().stream()
        .filter(family -> family.name().equals("RemoteTimeMs"))
        .flatMap(family -> family.samples().stream())
        .mapToLong(sample -> ((SummaryMetricSnapshot) sample.value()).sum())
        .sum();
  }

  @Test
  void combinedNodeReportsTheSumOfBothRoles() throws Exception {
    String listeners = "PLAINTEXT://" + brokerAddress + ",CONTROLLER://" + controllerAddress;
    try (KafkaBroker broker = startBroker(config(1, "broker,controller", listeners))) {
      createTopic();

      assertEquals(2, successes(broker.metrics(), "CreateTopics"));
      assertTrue(successes(broker.metrics(), "BrokerHeartbeat") > 0);
    }
  }

  @Test
  void strimzisKraftDashboardFindsItsSeriesInPrometheusAndJmx() throws Exception {
    MBeanServer mbeans = ManagementFactory.getPlatformMBeanServer();
    try (KraftNode node =
            KraftNode.start(
                config(1, "controller", "CONTROLLER://" + controllerAddress), (lane, cause) -> {});
        KafkaBroker broker = startBroker(config(2, "broker", "PLAINTEXT://" + brokerAddress))) {
      String text = PrometheusExposition.format(broker.metrics().read().join(), false).text();
      for (String series :
          List.of(
              "raftmetrics_current_leader 1.0",
              "raft_metrics_current_leader 1.0",
              "raftmetrics_current_state\\{current_state=\"observer\",} 1.0",
              "raftmetrics_high_watermark [1-9]",
              "brokermetadatametrics_last_applied_record_offset [1-9]",
              "raftchannelmetrics_request_total [1-9]",
              "raftchannelmetrics_response_total [1-9]",
              "raftchannelmetrics_incoming_byte_total [1-9]",
              "raftchannelmetrics_outgoing_byte_total [1-9]")) {
        assertTrue(Pattern.compile("\nkafka_server_" + series).matcher(text).find(), series);
      }
      ObjectName raft = new ObjectName("kafka.server:type=raft-metrics");
      Await.strictly(() -> mbeans.isRegistered(raft));
      assertEquals("observer", mbeans.getAttribute(raft, "current-state"));
      assertEquals(1.0, mbeans.getAttribute(raft, "current-leader"));
      assertTrue(node.controllers().local() != null);
    }
  }

  @Test
  void brokerReportsMetadataThatIsStaleOrCannotBeApplied() throws Exception {
    Path values = Files.writeString(directory.resolve("values"), "ms=5000");
    long startMs = System.currentTimeMillis();
    Closer controller = new Closer();
    try (controller) {
      KraftNode node =
          controller.add(
              KraftNode.start(
                  config(1, "controller", "CONTROLLER://" + controllerAddress),
                  (lane, cause) -> {}));
      ControllerMonitoring monitoring =
          controller.add(ControllerMonitoring.start(node, (lane, cause) -> {}));
      try (KafkaBroker broker = startBroker(config(2, "broker", "PLAINTEXT://" + brokerAddress));
          Admin admin = Admin.create(Map.of("bootstrap.servers", brokerAddress))) {
        long nowMs = System.currentTimeMillis();
        Await.strictly(() -> value(broker.metrics(), "last-applied-record-timestamp") >= nowMs);
        assertTrue(value(monitoring, "LastAppliedRecordTimestamp") >= nowMs);
        assertEquals(0, value(monitoring, "LastAppliedRecordLagMs"));
        Await.strictly(() -> value(monitoring, "LatestSnapshotGeneratedBytes") > 0);
        // The age starts again with each snapshot.
        Await.strictly(() -> value(monitoring, "LatestSnapshotGeneratedAgeMs") > 100);
        Await.strictly(() ->
            value(monitoring, "LatestSnapshotGeneratedAgeMs") < System.currentTimeMillis() - nowMs);
        for (String name : List.of("start-time-ms", "StartTimeMs")) {
          long startedMs = value(broker.metrics(), name);
          assertTrue(startMs <= startedMs && startedMs <= nowMs, name);
        }
        long offset = value(monitoring, "LastAppliedRecordOffset");
        long operations = value(monitoring, "EventQueueOperationsStartedCount");

        setDefault(admin, "log.retention.ms", "${file:" + values + ":ms}");
        assertTrue(value(monitoring, "LastAppliedRecordOffset") > offset);
        assertTrue(value(monitoring, "EventQueueOperationsStartedCount") > operations);
        assertEquals(0, value(broker.metrics(), "metadata-apply-error-count"));
        Files.delete(values);
        setDefault(admin, "max.connections", "1000");
        Await.strictly(() -> value(broker.metrics(), "metadata-apply-error-count") > 0);

        Await.strictly(() -> value(broker.metrics(), "last-applied-record-lag-ms") < 1000);
        controller.close();
        Await.strictly(() -> value(broker.metrics(), "last-applied-record-lag-ms") > 1500);
      }
    }
  }

  private static long value(ServerMetricsReader metrics, String name) {
    return ((Number) OperationsMetricsTest.read(metrics, name)).longValue();
  }

  private static void setDefault(Admin admin, String key, String value) throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
        .all()
        .get();
  }

  private BrokerConfig config(int id, String roles, String listeners) throws Exception {
    KraftConfig config =
        KraftConfig.of(
            Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FileConfigProvider.class.getName(),
                "metadata.log.max.snapshot.interval.ms",
                "500",
                "controlled.shutdown.enable",
                "false",
                "process.roles",
                roles,
                "node.id",
                Integer.toString(id),
                "controller.quorum.voters",
                "1@" + controllerAddress,
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                listeners,
                "log.dirs",
                directory.resolve("node" + id).toString()));
    return requireNonNull(new FirstStart(config).prepare().raft());
  }

  private static KafkaBroker startBroker(BrokerConfig config) throws Exception {
    return KafkaBroker.start(
        config,
        KraftNode.connector((lane, cause) -> {}),
        Clock.SYSTEM,
        (lane, cause) -> {},
        () -> {});
  }

  private void createTopic() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", brokerAddress))) {
      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
    }
  }

  private static long successes(ServerMetricsReader metrics, String api) {
    MetricLabels labels = MetricLabels.of("request", api, "error", "NONE");
    return metrics.read().join().families().stream()
        .flatMap(family -> family.samples().stream())
        .filter(sample -> sample.labels().equals(labels))
        .mapToLong(sample -> ((Number) sample.value()).longValue())
        .sum();
  }
}
