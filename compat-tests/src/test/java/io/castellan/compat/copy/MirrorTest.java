package io.castellan.compat.copy;

import static io.castellan.compat.copy.CopyLoad.ORDERS;
import static io.castellan.compat.copy.CopyLoad.TIMEOUT;
import static io.castellan.compat.copy.CopyLoad.expect;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Moves from Apache Kafka to Castellan with {@code castellan mirror}, and swaps back. */
@ExtendWith(ProcessLeakCheck.class)
class MirrorTest {
  private static final String PASSWORD = "mirror-secret";
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  /** Apache logs some requests that cross a leader change as errors. */
  private static final String APACHE_LEADER_CHANGE = "\\[(ReplicaFetcher|ReplicaManager) ";

  @TempDir Path root;

  @Test
  void mirrorsASecuredApacheCluster() throws Exception {
    SelfSignedKeyStore keys = SelfSignedKeyStore.generate(root, "localhost", "ip:127.0.0.1");
    Path config =
        Files.write(
            root.resolve("client.properties"),
            List.of(
                "security.protocol=SASL_SSL",
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config=" + LOGIN + "username=mirror password=\"" + PASSWORD + "\";",
                "ssl.truststore.location="
                    + SelfSignedKeyStore.writeTrustStore(root.resolve("trust.p12"), keys),
                "ssl.truststore.password=" + SelfSignedKeyStore.PASSWORD));
    try (KafkaCluster source = CopyLoad.cluster(root.resolve("source"), 2);
        KafkaCluster target = CopyLoad.cluster(root.resolve("target"), 2)) {
      String clusters =
          " --from %s --to %s --from-config %s --to-config %3$s"
              .formatted(secure(source, keys), secure(target, keys), config);
      source.allowError(APACHE_LEADER_CHANGE);
      start(source, KafkaServer.APACHE_4_4);
      start(target, KafkaServer.CASTELLAN);
      try (CopyLoad load = new CopyLoad(source.bootstrap(), 2)) {
        // Nothing but reading, so that a write to the source would fail.
        allow(source, ResourceType.TOPIC, AclOperation.READ, AclOperation.DESCRIBE_CONFIGS);
        allow(source, ResourceType.GROUP, AclOperation.DESCRIBE);
        allow(source, ResourceType.CLUSTER, AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS);
        allow(target, ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER);
        allow(target, ResourceType.GROUP, AclOperation.READ);
        allow(
            target,
            ResourceType.TOPIC,
            AclOperation.CREATE,
            AclOperation.WRITE,
            AclOperation.ALTER_CONFIGS);
        expect(
            "mirror --from " + target.bootstrap() + " --to " + source.bootstrap(),
            1,
            "cannot keep offsets");
        // Its permission to read the target comes with the source's ACLs.
        try (TestServer denied = mirror(" --acls" + clusters)) {
          Await.until(
              "the refusal",
              TIMEOUT,
              () -> denied.output().contains("needs Write and Alter") || !denied.isAlive());
          assertTrue(denied.isAlive(), denied::output);
        }
        allow(target, ResourceType.TOPIC, AclOperation.ALTER);
        migrate(load, source.bootstrap(), target, clusters);
      }
    }
  }

  @Test
  @FullMatrix
  @ZooKeeperOnly
  void mirrorsKafka27WithAnOldRecordFormat() throws Exception {
    List<String> lines =
        List.of("log.cleaner.backoff.ms=500", "transaction.state.log.num.partitions=2");
    try (var first = SingleBroker.apache(ApacheRelease.KAFKA_2_7_2, root, lines);
        TestServer second =
            ApacheServerLauncher.kafka(
                ApacheRelease.KAFKA_2_7_2,
                Files.createDirectory(root.resolve("second")),
                FreePorts.free(),
                first.connect(),
                lines.get(0),
                lines.get(1),
                "broker.id=1");
        KafkaCluster target = CopyLoad.cluster(root.resolve("target"), 2);
        Admin admin = CopyLoad.admin(first.bootstrap());
        CopyLoad load = new CopyLoad(first.bootstrap(), 2)) {
      List<String> formats = List.of("0.9.0", "0.10.2");
      for (String format : formats) {
        admin
            .createTopics(
                List.of(
                    new NewTopic(format, 1, (short) 1)
                        .configs(Map.of("message.format.version", format))))
            .all()
            .get();
        for (String codec : List.of("gzip", "none")) {
          try (var producer =
              new KafkaProducer<>(
                  Map.<String, Object>of(
                      "bootstrap.servers",
                      first.bootstrap(),
                      "enable.idempotence",
                      false,
                      "compression.type",
                      codec),
                  new StringSerializer(),
                  new StringSerializer())) {
            IntStream.range(0, 10)
                .forEach(i -> producer.send(new ProducerRecord<>(format, "k" + i, codec)));
          }
        }
        admin
            .deleteRecords(Map.of(new TopicPartition(format, 0), RecordsToDelete.beforeOffset(3)))
            .all()
            .get();
      }
      start(target, KafkaServer.CASTELLAN);
      migrate(
          load,
          first.bootstrap(),
          target,
          " --from " + first.bootstrap() + " --to " + target.bootstrap());
      assertTrue(second.isAlive());
      for (String format : formats) {
        assertEquals(17, CopyLoad.read(target.bootstrap(), format).size());
        assertEquals(
            CopyLoad.read(first.bootstrap(), format), CopyLoad.read(target.bootstrap(), format));
      }
    }
  }

  private void migrate(CopyLoad load, String source, KafkaCluster target, String clusters)
      throws Exception {
    for (String side : List.of(source, target.bootstrap())) {
      try (TestServer mirror = mirror(clusters)) {
        awaitCopied(load, target, mirror);
        changeLeaders(side);
        awaitCopied(load, target, mirror);
        mirror.kill();
      }
    }
    changeLeaders(source);
    Set<CopyLoad.Entry> consumed = CopyLoad.consume(source);
    load.awaitMore();
    expect("mirror promote --wait 0" + clusters, 1, "lacks offsets");
    try (TestServer mirror = mirror(clusters)) {
      load.awaitMore();
      load.stop();
      expect("mirror promote --wait 100" + clusters, 0, "Promoted");
      assertEquals(0, mirror.awaitExit(), mirror::output);
    }
    assertFalse(Files.readString(root.resolve("server.log")).contains(PASSWORD));
    load.expectIn(target.bootstrap());
    Set<CopyLoad.Entry> rest = load.committed(ORDERS);
    assertTrue(rest.removeAll(consumed));
    assertEquals(rest, CopyLoad.consume(target.bootstrap()));

    swapBack(load, target);
  }

  /**
   * Apache Kafka leads half of the partitions, and the target hands out the producer ids that the
   * source has used.
   */
  private static void swapBack(CopyLoad load, KafkaCluster target) throws Exception {
    target.allowError(APACHE_LEADER_CHANGE);
    target.swap(2, KafkaServer.APACHE_4_4);
    changeLeaders(target.bootstrap());
    load.expectIn(target.bootstrap());
    try (var producer = CopyLoad.producer(target.bootstrap(), "none")) {
      producer.beginTransaction();
      IntStream.range(0, 4)
          .forEach(
              partition -> producer.send(new ProducerRecord<>(ORDERS, partition, "key", "later")));
      producer.commitTransaction();
    }
    // Its cleaner must cope with markers that have no producer.
    Set<CopyLoad.Entry> state = CopyLoad.read(target.bootstrap(), CopyLoad.STATE);
    Await.until(
        "compaction",
        TIMEOUT,
        () -> {
          try (var producer = CopyLoad.producer(target.bootstrap(), "none")) {
            producer.beginTransaction();
            state.stream()
                .map(CopyLoad.Entry::key)
                .distinct()
                .forEach(key -> producer.send(new ProducerRecord<>(CopyLoad.STATE, key, "later")));
            producer.commitTransaction();
          }
          return Collections.disjoint(state, CopyLoad.read(target.bootstrap(), CopyLoad.STATE));
        });
    Await.until(
        "the later records",
        TIMEOUT,
        () ->
            CopyLoad.read(target.bootstrap(), ORDERS).size() == load.committed(ORDERS).size() + 4);
  }

  private TestServer mirror(String options) {
    return CastellanLauncher.startTool(root, ("mirror --interval 1" + options).split(" "));
  }

  private static void awaitCopied(CopyLoad load, KafkaCluster target, TestServer mirror)
      throws Exception {
    load.awaitMore();
    Set<CopyLoad.Entry> committed = load.committed(ORDERS);
    assertDoesNotThrow(
        () ->
            Await.until(
                "the copy",
                TIMEOUT,
                () -> CopyLoad.read(target.bootstrap(), ORDERS).containsAll(committed)),
        mirror::output);
  }

  /** Gives every partition to its other replica. */
  private static void changeLeaders(String bootstrap) throws Exception {
    try (Admin admin = CopyLoad.admin(bootstrap)) {
      List<String> topics = List.of(ORDERS, CopyLoad.STATE);
      topics.forEach(EveryBroker.of(bootstrap)::awaitInSync);
      Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
      admin
          .describeTopics(topics)
          .allTopicNames()
          .get()
          .forEach((name, topic) ->
              topic
                  .partitions()
                  .forEach(each ->
                      moves.put(
                          new TopicPartition(name, each.partition()),
                          Optional.of(
                              new NewPartitionReassignment(
                                  List.of(
                                      each.replicas().get(1).id(),
                                      each.replicas().get(0).id()))))));
      admin.alterPartitionReassignments(moves).all().get();
      Await.until(
          "the new leaders",
          TIMEOUT,
          () -> {
            admin.electLeaders(ElectionType.PREFERRED, moves.keySet()).partitions().get();
            var now = admin.describeTopics(topics).allTopicNames().get();
            return moves.entrySet().stream()
                .allMatch(move ->
                    requireNonNull(now.get(move.getKey().topic()))
                            .partitions()
                            .get(move.getKey().partition())
                            .leader()
                            .id()
                        == move.getValue().orElseThrow().targetReplicas().get(0));
          });
    }
  }

  private static void start(KafkaCluster cluster, KafkaServer server) {
    cluster.format(KafkaServer.CASTELLAN);
    cluster.startAll(server);
  }

  /** Adds a listener with TLS and SASL, and returns its addresses. */
  private static String secure(KafkaCluster cluster, SelfSignedKeyStore keys) {
    StringJoiner addresses = new StringJoiner(",");
    for (int id : cluster.brokers()) {
      addresses.add("127.0.0.1:" + cluster.addListener(id, "SASL_SSL"));
      cluster.configure(
          id,
          "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
          "sasl.enabled.mechanisms=PLAIN",
          "listener.name.sasl_ssl.plain.sasl.jaas.config="
              + LOGIN
              + "user_mirror=\""
              + PASSWORD
              + "\";",
          "ssl.keystore.location=" + keys.keys(),
          "ssl.keystore.password=" + SelfSignedKeyStore.PASSWORD,
          "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users=User:ANONYMOUS");
    }
    return addresses.toString();
  }

  private static void allow(KafkaCluster cluster, ResourceType type, AclOperation... operations)
      throws Exception {
    var pattern =
        new ResourcePattern(
            type, type == ResourceType.CLUSTER ? "kafka-cluster" : "*", PatternType.LITERAL);
    List<AclBinding> acls =
        Stream.of(operations)
            .map(operation ->
                new AccessControlEntry("User:mirror", "*", operation, AclPermissionType.ALLOW))
            .map(entry -> new AclBinding(pattern, entry))
            .toList();
    try (Admin admin = cluster.admin()) {
      admin.createAcls(acls).all().get();
    }
    acls.forEach(cluster.everyBroker()::awaitAcl);
  }
}
