package io.castellan.server.metrics.prometheus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.broker.AllFeaturesNode;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MetricsTestWorkload;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.TestEnsemble;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the files in {@code config/monitoring} with a real Prometheus server, which scrapes a
 * broker and a three-member ensemble, or a KRaft node with every optional feature.
 */
class MonitoringConfigTest {
  private static final Path CONFIG = Path.of("..", "config", "monitoring");
  private static final Pattern ALERT_QUERY =
      Pattern.compile("(?m)^ +expr: (.+) (?:[<>]|[!=]=) [\\d.]+$");
  private static final Predicate<String> OPTIONAL_FEATURE =
      Pattern.compile("_raft_|fenced|rabbitmq_|_remote|schema_registry").asPredicate();
  private static final int MEMBERS = 3;

  /**
   * An alert, its series, and two hours each of healthy and faulty values in promtool's notation.
   */
  private static final String FAULTS =
      """
      CastellanNotStarted up _x121 1x120
      KRaftNoLeader kafka_server_raft_metrics_current_leader 0x120 -1x120
      KRaftBrokersFenced kafka_controller_kafkacontroller_fencedbrokercount 0x120 1x120
      KRaftMetadataLagging kafka_server_raft_metrics_log_end_offset 0+100x120 12000x120
      KRaftElectionsFrequent kafka_server_raft_metrics_current_epoch 9x120 9+1x120
      AmqpMemoryAlarm rabbitmq_alarms_memory_used_watermark 0x120 1x120
      AmqpDiskAlarm rabbitmq_alarms_free_disk_space_watermark 0x120 1x120
      MqttStoreFilling rabbitmq_mqtt_store_usage_ratio 0x120 1x120
      AmqpNodesUnreachable rabbitmq_unreachable_cluster_peers_count 0x120 1x120
      AmqpBacklogGrowing rabbitmq_queue_messages_ready 900x120 900+900x120
      TieredUploadsFailing kafka_server_brokertopicmetrics_remotecopyerrors_total 9x120 9+1x120
      TieredUploadLagGrowing kafka_server_brokertopicmetrics_remotecopylagbytes 9x120 9+9000x120
      TieredReadsFailing kafka_server_brokertopicmetrics_remotefetcherrors_total 9x120 9+1x120
      TieredDeletesFailing kafka_server_brokertopicmetrics_remotedeleteerrors_total 9x120 9+1x120
      TieredSegmentsOrphaned kafka_log_remote_remotelogmanager_remoteorphansegments 0x120 1x120
      SchemaRegistryUnavailable castellan_schema_registry_available 1x120 0x120
      SchemaRegistryRequestsFailing castellan_schema_registry_failed_requests_total 9x120 9+1x120
      SchemaRegistryRecordsSkipped castellan_schema_registry_skipped_records 9x120 9+1x120
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final int prometheusPort = FreePorts.free();

  @TempDir Path dir;

  // The test never references the workload resource. It is held open only to keep a client
  // connected.
  @SuppressWarnings("try")
  @Test
  @Tag("slow")
  void queriesOfKafkaAndZooKeeperReturnData() throws Exception {
    Path program = program("prometheus");
    try (TestEnsemble ensemble =
        new TestEnsemble(dir, MEMBERS, 0)
            .with(
                "metricsProvider.className",
                "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
            .with("metricsProvider.httpHost", "127.0.0.1")
            .with("metricsProvider.httpPort", "0")) {
      ensemble.startAll();
      ensemble.awaitLeader();
      try (NettyTransport transport = NettyTransport.open("test-metrics", 1);
          KafkaBroker broker = startBroker(ensemble);
          PrometheusEndpoint endpoint =
              new PrometheusEndpoint(
                  transport,
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                  broker.metrics(),
                  true)) {
        List<Integer> ports = new ArrayList<>(List.of(endpoint.address().getPort()));
        for (long id = 1; id <= MEMBERS; id++) {
          ports.add(ensemble.prometheusPort(id));
        }

        try (var _ = new MetricsTestWorkload("127.0.0.1:" + broker.address(0).getPort())) {
          assertReturnData(program, ports, OPTIONAL_FEATURE.negate());
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void queriesOfOptionalFeaturesReturnDataFromTheConsole() throws Exception {
    Path program = program("prometheus");
    try (AllFeaturesNode node = new AllFeaturesNode(dir)) {
      node.readFromRemoteSegment();
      assertReturnData(program, List.of(node.consolePort()), OPTIONAL_FEATURE);
    }
  }

  @Test
  void alertsOfOptionalFeaturesFireOnlyOnTheirFault() throws Exception {
    assertEquals(alertQueries().stream().filter(OPTIONAL_FEATURE).count(), FAULTS.lines().count());
    Files.copy(CONFIG.resolve("alerts.yml"), dir.resolve("alerts.yml"));
    Path tests =
        Files.writeString(
            dir.resolve("faults.yml"),
            "evaluation_interval: 10m\nrule_files: [alerts.yml]\ntests:\n"
                + FAULTS.lines().map(MonitoringConfigTest::ruleTest).collect(Collectors.joining()));
    Process promtool =
        new ProcessBuilder(program("promtool").toString(), "test", "rules", tests.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, promtool.waitFor(), output);
  }

  private static String ruleTest(String fault) {
    String[] words = fault.split(" ", 3);
    return """
    - interval: 1m
      input_series:
        - series: kafka_server_raft_metrics_high_watermark{job="castellan",instance="leader"}
          values: 0+100x240
        - series: up{job="castellan",instance="leader"}
          values: 1x240
        - series: %s{job="castellan",instance="node"}
          values: %s
      promql_expr_test:
        - expr: ALERTS
          eval_time: 2h
          exp_samples: []
        - expr: count by (alertname) (ALERTS{alertstate="firing"})
          eval_time: 4h
          exp_samples: [{labels: '{alertname="%s"}', value: 1}]
    """
        .formatted(words[1], words[2], words[0]);
  }

  private void assertReturnData(Path program, List<Integer> ports, Predicate<String> selected)
      throws Exception {
    List<String> queries = new ArrayList<>(dashboardQueries());
    queries.addAll(alertQueries());
    queries.removeIf(selected.negate());
    Process prometheus = startPrometheus(program, ports);
    try {
      Await.eventually(() -> {
        queries.removeIf(this::returnsData);
        assertTrue(queries.isEmpty() || !prometheus.isAlive(), queries::toString);
      });
      assertEquals(List.of(), queries, Files.readString(dir.resolve("prometheus.log")));
      assertTrue(
          get("/api/v1/rules").contains("KafkaPartitionsOffline"), "the rules were not loaded");
    } finally {
      prometheus.destroyForcibly().waitFor();
    }
  }

  /** Returns the dashboard's queries, with the variables replaced as Grafana does for "All". */
  private static List<String> dashboardQueries() throws IOException {
    List<String> queries = new ArrayList<>();
    try (JsonParser json =
        new JsonFactory().createParser(CONFIG.resolve("grafana-dashboard.json").toFile())) {
      while (json.nextToken() != null) {
        if (json.currentToken() == JsonToken.VALUE_STRING && "expr".equals(json.currentName())) {
          queries.add(
              json.getText()
                  .replace("$job", "castellan")
                  .replace("$instance", ".*")
                  .replace("$topic", ".*")
                  .replace("$__rate_interval", "1m"));
        }
      }
    }
    assertFalse(queries.isEmpty());
    return queries;
  }

  /**
   * Returns each alert's expression without its threshold, which a healthy cluster does not reach.
   */
  private static List<String> alertQueries() throws IOException {
    String rules = Files.readString(CONFIG.resolve("alerts.yml"));
    List<String> queries =
        ALERT_QUERY.matcher(rules).results().map(match -> match.group(1)).toList();
    assertEquals(rules.lines().filter(line -> line.contains("- alert: ")).count(), queries.size());
    return queries;
  }

  private KafkaBroker startBroker(TestEnsemble ensemble) throws Exception {
    InetSocketAddress zooKeeper =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), ensemble.port(1));
    return KafkaBroker.start(
        BrokerConfig.of(
            Map.of(
                "broker.id",
                "0",
                "listeners",
                "PLAINTEXT://127.0.0.1:" + FreePorts.free(),
                "log.dirs",
                dir.resolve("kafka").toString(),
                "zookeeper.connect",
                "127.0.0.1:" + zooKeeper.getPort(),
                "offsets.topic.num.partitions",
                "1",
                "offsets.topic.replication.factor",
                "1")),
        ZkBrokerLifecycle.connector(
            transport -> ZkClientConnectionConfig.tcp(transport, List.of(zooKeeper))),
        Clock.SYSTEM,
        (lane, failure) -> {},
        () -> {});
  }

  /** Starts Prometheus with the example config, changing only its targets and interval. */
  private Process startPrometheus(Path program, List<Integer> ports) throws IOException {
    String targets =
        ports.stream()
            .map(port -> "          - 127.0.0.1:" + port + "\n")
            .collect(Collectors.joining());
    Files.copy(CONFIG.resolve("alerts.yml"), dir.resolve("alerts.yml"));
    Path config =
        Files.writeString(
            dir.resolve("prometheus.yml"),
            Files.readString(CONFIG.resolve("prometheus.yml"))
                .replace("scrape_interval: 15s", "scrape_interval: 1s")
                .replace("          - 127.0.0.1:8048\n", targets));
    assertFalse(Files.readString(config).contains(":8048\n"));
    return new ProcessBuilder(
            program.toString(),
            "--config.file=" + config,
            "--storage.tsdb.path=" + dir.resolve("tsdb"),
            "--web.listen-address=127.0.0.1:" + prometheusPort)
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("prometheus.log").toFile())
        .start();
  }

  private boolean returnsData(String query) {
    return get("/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8))
        .contains("\"value\":");
  }

  /**
   * Returns the body of a response from Prometheus, or an empty string if it is not listening yet.
   */
  private String get(String path) {
    URI uri = URI.create("http://127.0.0.1:" + prometheusPort + path);
    return http.sendAsync(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
        .thenApply(HttpResponse::body)
        .exceptionally(notListening -> "")
        .join();
  }

  private static Path program(String program) {
    var found =
        Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
            .map(directory -> Path.of(directory, program))
            .filter(Files::isExecutable)
            .findFirst();
    ThirdParty.require(
        found.isPresent(), program + " is not on the PATH; install the Debian package prometheus");
    return found.orElseThrow();
  }
}
