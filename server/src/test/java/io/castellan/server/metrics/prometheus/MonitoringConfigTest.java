package io.castellan.server.metrics.prometheus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.FreePorts;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MetricsTestWorkload;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.TestEnsemble;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the files in {@code config/monitoring} with a real Prometheus server, which scrapes a
 * broker and a three-member ensemble.
 */
class MonitoringConfigTest {
  private static final Path CONFIG = Path.of("..", "config", "monitoring");
  private static final Pattern ALERT_QUERY =
      Pattern.compile("(?m)^ +expr: (.+) (?:[<>]|[!=]=) [\\d.]+$");
  private static final int MEMBERS = 3;

  private final HttpClient http = HttpClient.newHttpClient();
  private final int prometheusPort = FreePorts.free();

  @TempDir Path dir;

  // The test never references the workload resource. It is held open only to keep a client
  // connected.
  @SuppressWarnings("try")
  @Test
  @Tag("slow")
  void everyDashboardAndAlertQueryReturnsData() throws Exception {
    Optional<Path> program = findOnPath("prometheus");
    assumeTrue(
        program.isPresent(),
        "prometheus is not on the PATH; install the Debian package prometheus");
    List<String> queries = new ArrayList<>(dashboardQueries());
    queries.addAll(alertQueries());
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
        Process prometheus = startPrometheus(program.orElseThrow(), ports);
        try (MetricsTestWorkload unused =
            new MetricsTestWorkload("127.0.0.1:" + broker.address(0).getPort())) {
          long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
          while (!queries.isEmpty() && prometheus.isAlive() && System.nanoTime() < deadline) {
            queries.removeIf(this::returnsData);
            TimeUnit.MILLISECONDS.sleep(100);
          }
          assertEquals(List.of(), queries, Files.readString(dir.resolve("prometheus.log")));
          assertTrue(
              get("/api/v1/rules").contains("KafkaPartitionsOffline"), "the rules were not loaded");
        } finally {
          prometheus.destroyForcibly().waitFor();
        }
      }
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

  private static Optional<Path> findOnPath(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst();
  }
}
