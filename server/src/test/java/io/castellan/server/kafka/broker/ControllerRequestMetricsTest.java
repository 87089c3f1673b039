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
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a KRaft controller's requests are in its node's request metrics. */
@Timeout(120)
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

  private BrokerConfig config(int id, String roles, String listeners) throws Exception {
    KraftConfig config =
        KraftConfig.of(
            Map.of(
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
