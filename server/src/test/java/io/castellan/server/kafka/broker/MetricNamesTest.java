package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.MetricsTestWorkload;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.JmxExport;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the names of all metrics against release 0.1, the common templates and the documentation.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@NeedsZooKeeper
@ExtendWith(JmxExport.class)
class MetricNamesTest {
  private static final Path PAGE = Path.of("..", "docs", "reference", "metrics.md");
  private static final String UPDATE = "castellan.docs.update";
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  private final MBeanServer mbeans = ManagementFactory.getPlatformMBeanServer();
  private SingleBrokerTestCluster cluster;
  private MetricsTestWorkload workload;
  private MetricsSnapshot kraftMetrics;
  private MetricsSnapshot tieredMetrics;
  private String consoleScrape;

  @BeforeAll
  void startCluster(@TempDir Path dir) throws Exception {
    kraftMetrics = readKraftMetrics(dir.resolve("kraft"));
    tieredMetrics = readTieredMetrics(Files.createDirectory(dir.resolve("tiered")));
    try (AllFeaturesNode node = new AllFeaturesNode(dir.resolve("all"))) {
      WebConsoleTestClient console = new WebConsoleTestClient(node.consolePort());
      Await.strictly(
          () -> console.get("/metrics").body().contains("castellan_schema_registry_available"));
      consoleScrape = console.get("/metrics").body();
    }
    System.setProperty(PrometheusAddress.PORT_PROPERTY, "0");
    System.setProperty(PrometheusAddress.HOST_PROPERTY, "127.0.0.1");
    try {
      cluster = new SingleBrokerTestCluster(dir);
    } finally {
      System.clearProperty(PrometheusAddress.PORT_PROPERTY);
      System.clearProperty(PrometheusAddress.HOST_PROPERTY);
    }
    workload = new MetricsTestWorkload(cluster.bootstrap());
  }

  /** Runs before the other broker starts, because both register MBeans of the same names. */
  private static MetricsSnapshot readKraftMetrics(Path logDir) throws Exception {
    int port = FreePorts.free();
    KraftConfig config =
        KraftConfig.of(
            Map.of(
                "process.roles",
                "broker,controller",
                "node.id",
                "1",
                "controller.quorum.voters",
                "1@127.0.0.1:" + port,
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:" + port,
                "log.dirs",
                logDir.toString()));
    BiConsumer<Lane, Throwable> onFailure = (lane, cause) -> {};
    try (KafkaBroker broker =
        KafkaBroker.start(
            Objects.requireNonNull(new FirstStart(config).prepare().broker()),
            KraftNode.connector(onFailure),
            Clock.SYSTEM,
            onFailure,
            () -> {})) {
      return broker.metrics().read().join();
    }
  }

  private static MetricsSnapshot readTieredMetrics(Path dir) throws Exception {
    try (SingleBrokerTestCluster tiered =
        new SingleBrokerTestCluster(dir, TieredStorageTest.config(dir))) {
      tiered.logCluster().createTopic("t", 1, 1, Map.of("remote.storage.enable", "true")).join();
      Await.strictly(() ->
          tiered.brokerMetrics().read().join().families().stream()
              .anyMatch(family ->
                  family.descriptor().name().equals("RetentionSizeInPercent")
                      && !family.samples().isEmpty()));
      return tiered.brokerMetrics().read().join();
    }
  }

  @AfterAll
  void stopCluster() {
    workload.close();
    cluster.close();
  }

  @Test
  void everyReleasedPrometheusSeriesIsStillExported() throws IOException {
    Set<String> missing = new TreeSet<>(lines("released-prometheus-series.txt"));
    scrape()
        .lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> {
          StringBuilder series = new StringBuilder(line.split("[{ ]", 2)[0]);
          for (Matcher label = LABEL.matcher(line); label.find(); ) {
            series.append(' ').append(label.group(1));
            series.append(label.group(1).equals("quantile") ? "=" + label.group(2) : "");
          }
          missing.remove(series.toString());
        });
    assertEquals(Set.of(), missing);
  }

  @Test
  void everyReleasedMBeanAttributeKeepsItsNameAndType() throws Exception {
    List<String> missing = new ArrayList<>(lines("released-mbeans.txt"));
    Await.eventually(() -> {
      missing.removeIf(this::isRegistered);
      assertEquals(List.of(), missing);
    });
  }

  @Test
  void commonTemplatesFindWhatTheyRead() throws Exception {
    List<String> missing = new ArrayList<>(lines("template-metrics.txt"));
    String text = scrape() + PrometheusExposition.format(kraftMetrics, false).text();
    text.lines().forEach(line -> missing.remove(line.split("[{ ]", 2)[0]));
    Await.eventually(() -> {
      missing.removeIf(line -> line.contains(":") && isRegistered(line));
      assertEquals(List.of(), missing);
    });
  }

  @Test
  void combinedKafkaAndZooKeeperScrapeHasNoDuplicateMetricFamilyOrSeries() {
    List<String> keys =
        scrape()
            .lines()
            .map(line -> line.startsWith("#") ? line : line.substring(0, line.lastIndexOf(' ')))
            .toList();
    Set<String> seen = new HashSet<>();
    assertEquals(List.of(), keys.stream().filter(key -> !seen.add(key)).toList());
    assertTrue(
        seen.containsAll(
            List.of("jvm_threads_current", "znode_count", "zookeeper_outstandingrequests")));
  }

  @Test
  void consoleExportsAmqpSumsEvenIfThePluginIsSetToPerObject() {
    assertTrue(consoleScrape.contains("\nrabbitmq_queue_messages_ready 0"), consoleScrape);
  }

  @Test
  void metricsDocumentationMatchesRegisteredMetrics() throws IOException {
    String page =
        MetricsDocumentationGenerator.render(
            cluster.brokerMetrics().read().join(),
            kraftMetrics,
            tieredMetrics,
            consoleScrape,
            cluster.zooKeeperMetrics().read().join());
    if (Boolean.getBoolean(UPDATE)) {
      Files.writeString(PAGE, page);
    }
    assertEquals(page, Files.readString(PAGE), "run with -D" + UPDATE + "=true");
  }

  private String scrape() {
    return PrometheusExposition.scrape(List.of(cluster.brokerMetrics(), cluster.zooKeeperMetrics()))
        .text();
  }

  /**
   * Returns whether an MBean is registered with all expected attributes. {@code line} holds the
   * MBean's name, followed by those attributes, with or without their types.
   */
  private boolean isRegistered(String line) {
    List<String> words = List.of(line.split(" ", -1));
    try {
      Set<String> attributes = new HashSet<>();
      for (ObjectName name : mbeans.queryNames(new ObjectName(words.get(0)), null)) {
        for (MBeanAttributeInfo attribute : mbeans.getMBeanInfo(name).getAttributes()) {
          attributes.add(attribute.getName());
          attributes.add(attribute.getName() + ":" + attribute.getType().replace("java.lang.", ""));
        }
      }
      return attributes.containsAll(words.subList(1, words.size()));
    } catch (JMException e) {
      throw new AssertionError(line, e);
    }
  }

  private static List<String> lines(String resource) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(MetricNamesTest.class.getResourceAsStream(resource))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    }
  }
}
