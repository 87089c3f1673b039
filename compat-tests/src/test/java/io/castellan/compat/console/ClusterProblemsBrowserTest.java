package io.castellan.compat.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes a problem in a broker, and checks in a browser that the web console's overview shows it
 * with its remedy until it is fixed. Each test has its own broker, because the problems would
 * disturb the cluster that {@link WebConsoleBrowserTest} shares.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class ClusterProblemsBrowserTest {
  private static final String TOPIC = "orders";
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);

  private static HeadlessBrowser browser;

  private final int kafkaPort = FreePorts.free();
  private final int consolePort = FreePorts.free();
  private final String bootstrapServer = "127.0.0.1:" + kafkaPort;

  @TempDir private Path directory;
  private TestServer node;

  @BeforeAll
  static void startBrowser(@TempDir Path home) throws IOException {
    HeadlessBrowser.requireInstalled();
    browser = new HeadlessBrowser(home.resolve("browser"), home.resolve("downloads"));
  }

  @AfterEach
  void stopNode() {
    // Leave the overview, which would otherwise keep polling the stopped node.
    List<String> scriptErrors = browser.open("about:blank").takeScriptErrors();
    if (node != null) {
      node.close();
    }
    assertEquals(List.of(), scriptErrors);
  }

  @AfterAll
  static void stopBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void hangingTransactionIsShownUntilItIsAborted() throws Exception {
    startNode(
        List.of(),
        "transaction.state.log.num.partitions=1",
        "transaction.state.log.replication.factor=1",
        "transaction.state.log.min.isr=1");
    try (Admin admin = admin()) {
      createTopic(admin);
      try (KafkaProducer<String, String> producer = producer(Map.of("transactional.id", "lost"))) {
        producer.initTransactions();
        producer.beginTransaction();
        long hourAgoMs = Instant.now().minus(Duration.ofHours(1)).toEpochMilli();
        producer.send(new ProducerRecord<>(TOPIC, 0, hourAgoMs, "key", "value")).get();
        // A graceful close would abort the transaction.
        producer.close(Duration.ZERO);
      }
      // Without its log, the coordinator forgets the open transaction and never ends it.
      admin.deleteTopics(List.of("__transaction_state")).all().get();
      browser.await(
          "the coordinator to unload", () -> admin.listTransactions().all().get().isEmpty());

      openOverview()
          .expect(
              "1 transaction is hanging",
              "Then abort the transaction:",
              "castellan transaction abort --topic orders --partition 0 --start-offset 0 --bootstrap-server "
                  + bootstrapServer);

      ProducerState open =
          admin
              .describeProducers(List.of(PARTITION))
              .partitionResult(PARTITION)
              .get()
              .activeProducers()
              .get(0);
      admin
          .abortTransaction(
              new AbortTransactionSpec(
                  PARTITION, open.producerId(), (short) open.producerEpoch(), 0))
          .all()
          .get();
      awaitProblemGone("is hanging");
    }
  }

  @Test
  void unreachableAdvertisedAddressIsShownUntilItIsCorrected() {
    String closedPort = "127.0.0.1:" + FreePorts.free();
    startNode(List.of(), "advertised.listeners=PLAINTEXT://" + closedPort);

    openOverview()
        .expect(
            "is unreachable at its advertised address " + closedPort,
            "set the broker's advertised.listeners to an address that clients can reach");

    browser.open("about:blank");
    node.close();
    startNode(List.of());
    openOverview();
    awaitProblemGone("unreachable");
  }

  @Test
  void fillingDiskIsShownUntilSpaceIsFreed() throws Exception {
    Path volume = Files.createDirectory(directory.resolve("volume"));
    List<String> withSmallVolume =
        List.of(
            "unshare",
            "--mount",
            "sh",
            "-c",
            "mount -t tmpfs -o size=100m tmpfs \"$0\" && exec \"$@\"",
            volume.toString());
    assumeTrue(
        ExternalCommand.of().with(withSmallVolume).with("true").succeeds(), "mounting needs root");
    startNode(withSmallVolume, "log.dirs=" + volume, "log.segment.delete.delay.ms=0");
    try (Admin admin = admin();
        KafkaProducer<String, String> producer = producer(Map.of())) {
      createTopic(admin);
      String halfMebibyte = "x".repeat(512 * 1024);
      for (int i = 0; i < 2 * 86; i++) {
        producer.send(new ProducerRecord<>(TOPIC, halfMebibyte)).get();
      }
    }

    openOverview().expect("% full", volume + " has ", "Enlarge the volume. A lower");

    browser.click("Largest topics").expect("86").click(TOPIC);
    browser.click("Delete topic").confirm("Delete topic orders").expect("Deleted topic orders.");
    openOverview();
    awaitProblemGone("% full");
  }

  @Test
  void growingLagIsShownUntilTheGroupCatchesUp() throws Exception {
    startNode(List.of(), "castellan.console.history.interval.ms=1000");
    try (Admin admin = admin();
        KafkaProducer<String, String> producer = producer(Map.of())) {
      createTopic(admin);
      commit(admin, 0);

      openOverview()
          .await(
              "the lag to be reported as growing",
              () -> {
                producer.send(new ProducerRecord<>(TOPIC, "order")).get();
                return browser.text().contains("Group billing is falling behind");
              })
          .expect("Its lag has grown by", "Start its consumers");

      commit(admin, producer.send(new ProducerRecord<>(TOPIC, "order")).get().offset() + 1);
      awaitProblemGone("falling behind");
    }
  }

  private void startNode(List<String> wrapper, String... brokerProperties) {
    List<String> lines = new ArrayList<>(List.of(brokerProperties));
    lines.add("castellan.console.listener=127.0.0.1:" + consolePort);
    node = CastellanLauncher.combinedUnder(wrapper, directory, kafkaPort, lines);
    ReadinessProbe ready = ReadinessProbe.http(consolePort, "/health/ready");
    Await.until("the node to become ready", Duration.ofMinutes(1), ready::isReady);
  }

  private HeadlessBrowser openOverview() {
    return browser.open("http://127.0.0.1:" + consolePort + "/");
  }

  /** Waits until the open overview, which refreshes itself, shows the broker but not the text. */
  private static void awaitProblemGone(String problem) {
    browser.await(
        "an overview without: " + problem,
        () -> {
          String text = browser.text();
          return text.contains("1 of 1") && !text.contains(problem);
        });
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrapServer));
  }

  private KafkaProducer<String, String> producer(Map<String, Object> overrides) {
    Map<String, Object> config = new HashMap<>(overrides);
    config.put("bootstrap.servers", bootstrapServer);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static void createTopic(Admin admin) throws Exception {
    admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
  }

  private static void commit(Admin admin, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets("billing", Map.of(PARTITION, new OffsetAndMetadata(offset)))
        .all()
        .get();
  }
}
