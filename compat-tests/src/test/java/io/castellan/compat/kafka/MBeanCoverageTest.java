package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.management.ObjectName;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs one load on Apache Kafka and on Castellan. Each MBean attribute of Apache's must be
 * Castellan's too, or else be in the manual's list of missing metrics, and that list may name
 * nothing else.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("MBeans")
class MBeanCoverageTest {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(.+?)` \\| (Both|KRaft|ZooKeeper) \\| \\w.+ \\|$");

  /** The key properties whose values name a kind of thing, and are therefore compared. */
  private static final List<String> FIXED_KEYS =
      List.of("type", "name", "state", "protocol", "delayedOperation");

  /** One attribute each of a gauge, a meter and a histogram, which stands for the others. */
  private static final Set<String> YAMMER_ATTRIBUTES =
      Set.of("Value", "OneMinuteRate", "99thPercentile");

  @TempDir Path directory;

  @Test
  void kraftModeHasWhatKafka44Has() throws Exception {
    List<String> apache =
        Recordings.lines("kafka/mbeans-4.4.0", () -> kraft(KafkaServer.APACHE_4_4, mbeans -> {}));
    kraft(KafkaServer.CASTELLAN, mbeans -> check("KRaft", apache, mbeans));
  }

  @Test
  @ZooKeeperOnly
  void zooKeeperModeHasWhatKafka39Has() throws Exception {
    List<String> apache =
        Recordings.lines(
            "kafka/mbeans-3.9.2", () -> zooKeeperMode(KafkaServer.APACHE_3_9, mbeans -> {}));
    zooKeeperMode(KafkaServer.CASTELLAN, mbeans -> check("ZooKeeper", apache, mbeans));
  }

  private List<String> kraft(KafkaServer server, Consumer<Set<String>> check) throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(
            directory.resolve(server.name()), KafkaCluster.Voters.STATIC, config())) {
      cluster.add(KafkaCluster.Roles.CONTROLLER, 1).add(KafkaCluster.Roles.BROKER, 2, 3);
      cluster.format(server);
      cluster.startAll(server);
      return underLoad(cluster, Map.of(1, "controller", 2, "broker"), check);
    }
  }

  private List<String> zooKeeperMode(KafkaServer server, Consumer<Set<String>> check)
      throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory.resolve(server.name()), config())) {
      cluster.add(KafkaCluster.Roles.BROKER, 2, 3);
      cluster.start(server, 2); // It becomes the controller.
      cluster.start(server, 3);
      return underLoad(cluster, Map.of(2, "broker"), check);
    }
  }

  private static List<String> config() {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(
        List.of(
            "offsets.topic.replication.factor=2", "transaction.state.log.replication.factor=2"));
    return config;
  }

  /** Returns the nodes' attributes once they pass the check, while the clients are connected. */
  private static List<String> underLoad(
      KafkaCluster cluster, Map<Integer, String> roles, Consumer<Set<String>> check)
      throws Exception {
    cluster.topics().create("t", List.of(List.of(2, 3), List.of(3, 2)));
    try (Closer resources = new Closer()) {
      var producer =
          resources.add(
              new KafkaProducer<>(
                  Map.of("bootstrap.servers", cluster.bootstrap(), "transactional.id", "p"),
                  new StringSerializer(),
                  new StringSerializer()));
      producer.initTransactions();
      producer.beginTransaction();
      for (int partition = 0; partition < 2; partition++) {
        producer.send(new ProducerRecord<>("t", partition, "key", "value")).get();
      }
      producer.commitTransaction();
      var consumer =
          resources.add(
              new KafkaConsumer<>(
                  Map.of(
                      "bootstrap.servers",
                      cluster.bootstrap(),
                      "group.id",
                      "g",
                      "auto.offset.reset",
                      "earliest"),
                  new StringDeserializer(),
                  new StringDeserializer()));
      consumer.subscribe(List.of("t"));
      AtomicInteger consumed = new AtomicInteger();
      Await.strictly(() -> consumed.addAndGet(consumer.poll(Duration.ofMillis(100)).count()) == 2);
      consumer.commitSync();

      Map<String, JmxClient> nodes = new HashMap<>();
      for (var role : roles.entrySet()) {
        nodes.put(
            role.getValue(),
            resources.add(JmxClient.attach(cluster.process(role.getKey()).pid(), "kafka*:*")));
      }
      Set<String> found = new TreeSet<>();
      Await.eventually(
          "the MBeans",
          Duration.ofSeconds(20),
          () -> {
            consumer.poll(Duration.ofMillis(100));
            for (var node : nodes.entrySet()) {
              node.getValue()
                  .attributes()
                  .forEach((bean, attributes) -> add(node.getKey(), bean, attributes, found));
            }
            check.accept(found);
          });
      return List.copyOf(found);
    }
  }

  private static void add(
      String role, ObjectName bean, List<String> attributes, Set<String> found) {
    Map<String, String> keys = new TreeMap<>(bean.getKeyPropertyList());
    // A topic gets these at its first failure, which the load may or may not cause.
    if (keys.containsKey("topic") && keys.getOrDefault("name", "").startsWith("Failed")) {
      return;
    }
    StringJoiner name = new StringJoiner(",", bean.getDomain() + ":", "");
    FIXED_KEYS.stream()
        .filter(keys::containsKey)
        .forEach(key -> name.add(key + "=" + keys.remove(key)));
    keys.keySet().forEach(key -> name.add(key + "=*"));
    attributes.stream()
        .filter(attribute ->
            bean.getKeyProperty("name") == null || YAMMER_ATTRIBUTES.contains(attribute))
        .forEach(attribute -> found.add(role + " " + name + " " + attribute));
  }

  private static void check(String mode, List<String> apache, Set<String> castellan) {
    List<String> missing = apache.stream().filter(line -> !castellan.contains(line)).toList();
    Set<String> unexplained = new TreeSet<>(missing);
    List<String> outdated = new ArrayList<>();
    for (MatchResult row : ROW.matcher(page()).results().toList()) {
      if (row.group(2).equals("Both") || row.group(2).equals(mode)) {
        List<String> named =
            missing.stream().filter(glob(row.group(1)).asMatchPredicate()).toList();
        named.forEach(unexplained::remove);
        if (named.isEmpty()) {
          outdated.add(row.group(1));
        }
      }
    }
    assertEquals("", String.join("\n", unexplained), "Missing, and not listed");
    assertEquals(List.of(), outdated, "Listed, but not missing");
  }

  /** A row may leave out the role, the further key properties and the attribute. */
  private static Pattern glob(String row) {
    String regex =
        row.replace(".", "\\.")
            .replace("*", "\\S*")
            .replace('{', '(')
            .replace('}', ')')
            .replace(", ", "|");
    return Pattern.compile(
        "(\\w+ )?" + regex.replaceFirst("(:\\S+) ", "$1(,\\\\S*)? ") + "([, ].*)?");
  }

  private static String page() {
    try {
      return Files.readString(
          CastellanLauncher.home().resolve("docs/reference/missing-metrics.md"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
