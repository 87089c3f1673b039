package io.castellan.compat.release;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.TopicTestDataWriter;
import io.castellan.compat.client.TransactionTestDataWriter;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Fills a cluster through Apache's clients, and reads all of it back as lines. */
final class ClusterContents {
  static final String RECORDS = "records";
  private static final String TRANSACTIONS = "transactions";
  static final int RECORDS_PER_TOPIC = 600;

  private final String bootstrap;
  private final short brokers;
  private final List<String> recordTopics;

  /** Takes the addresses of all brokers. A single broker gets a topic for each codec. */
  ClusterContents(String bootstrap) {
    this.bootstrap = bootstrap;
    brokers = (short) bootstrap.split(",", -1).length;
    recordTopics =
        brokers == 1 ? List.of(RECORDS, "gzip", "lz4", "zstd", "snappy") : List.of(RECORDS);
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  /**
   * Adds records, offsets, transactions, and a topic, ACL, quota and user with this name. One
   * transaction stays open, and the next call aborts it.
   */
  void write(String name) throws Exception {
    try (Admin admin = admin()) {
      List<NewTopic> topics = new ArrayList<>();
      // Before 0.4, a ZooKeeper-mode broker without a replica may not know the config.
      topics.add(new NewTopic(name, 1, brokers).configs(Map.of("retention.ms", "86400000")));
      if (!admin.listTopics().names().get().contains(RECORDS)) {
        recordTopics.forEach(topic -> topics.add(new NewTopic(topic, brokers, brokers)));
        topics.add(new NewTopic(TRANSACTIONS, 1, brokers));
      }
      admin.createTopics(topics).all().get();
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, name, PatternType.PREFIXED),
                      new AccessControlEntry(
                          "User:" + name, "*", AclOperation.READ, AclPermissionType.DENY))))
          .all()
          .get();
      admin
          .alterClientQuotas(
              List.of(
                  new ClientQuotaAlteration(
                      new ClientQuotaEntity(Map.of("user", name + " user", "client-id", "app")),
                      List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1024.0)))))
          .all()
          .get();
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion(
                      name, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "secret")))
          .all()
          .get();
    }
    recordTopics.forEach(EveryBroker.of(bootstrap)::awaitTopic);
    EveryBroker.of(bootstrap).awaitTopic(TRANSACTIONS);
    TopicTestDataWriter.main(
        Stream.concat(Stream.of(bootstrap, "" + RECORDS_PER_TOPIC), recordTopics.stream())
            .toArray(String[]::new));
    TransactionTestDataWriter.main(new String[] {bootstrap, TRANSACTIONS, name, "1"});
    awaitMarker(name);
  }

  /** Adds transactions of version 1, which the test's own client writes only in ZooKeeper mode. */
  void writeOldTransactions(String name) {
    try (var client = ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2)) {
      CliToolResult result =
          client.run(
              TransactionTestDataWriter.class.getName(),
              List.of(bootstrap, TRANSACTIONS, name, "1"),
              List.of(),
              false);
      assertEquals(0, result.exitCode(), result::toString);
    }
    awaitMarker(name);
  }

  private void awaitMarker(String name) {
    Await.strictly(
        "the transaction's marker",
        () -> transactions().stream().anyMatch(line -> line.endsWith(name + "-committed")));
  }

  /** Waits until every replica is in sync, and returns the cluster's contents. */
  List<String> read() throws Exception {
    List<String> lines = new ArrayList<>();
    // A restarted Apache broker reports no topics at first.
    EveryBroker.of(bootstrap).awaitTopic(RECORDS);
    try (Admin admin = admin()) {
      awaitInSync(admin);
      lines.add("cluster " + admin.describeCluster().clusterId().get());
      for (TopicDescription topic : topics(admin)) {
        lines.add(
            topic.name()
                + " "
                + topic.partitions().stream()
                    .map(p -> p.replicas().stream().map(Node::id).toList())
                    .toList());
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        requireNonNull(admin.describeConfigs(List.of(resource)).all().get().get(resource))
            .entries()
            .stream()
            .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
            .forEach(entry -> lines.add(topic.name() + " " + entry.name() + "=" + entry.value()));
      }
      lines.addAll(access(admin));
    }
    Collections.sort(lines);
    lines.addAll(records());
    return lines;
  }

  /** Returns the ACLs, quotas and SCRAM users. */
  static List<String> access(Admin admin) throws Exception {
    List<String> lines = new ArrayList<>();
    admin
        .describeAcls(AclBindingFilter.ANY)
        .values()
        .get()
        .forEach(acl -> lines.add(acl.toString()));
    admin
        .describeClientQuotas(ClientQuotaFilter.all())
        .entities()
        .get()
        .forEach((entity, quotas) -> lines.add(new TreeMap<>(entity.entries()) + " " + quotas));
    admin
        .describeUserScramCredentials()
        .all()
        .get()
        .values()
        .forEach(user -> lines.add(user.toString()));
    Collections.sort(lines);
    return lines;
  }

  /** Returns the committed records and offsets. */
  List<String> records() {
    List<String> lines = consume("readers", recordTopics, ClusterContents::describe);
    long count = lines.stream().filter(line -> line.contains(" epoch ")).count();
    assertTrue(
        count > 0 && count % ((long) RECORDS_PER_TOPIC * recordTopics.size()) == 0,
        count + " records");
    assertTrue(lines.stream().anyMatch(line -> line.endsWith("'by fill'")));
    lines.addAll(transactions());
    return lines;
  }

  /** Returns the records and the committed offsets of a topic that another writer has filled. */
  List<String> records(String topic) {
    return consume("readers", List.of(topic), ClusterContents::describe);
  }

  private List<String> transactions() {
    List<String> lines = consume("transactions", List.of(TRANSACTIONS), ConsumerRecord::value);
    assertFalse(
        lines.stream().anyMatch(line -> line.matches(".*-(open|aborted)")), lines::toString);
    // The end moves when the open transaction times out.
    lines.removeIf(line -> line.contains(" end "));
    return lines;
  }

  private List<String> consume(
      String group, List<String> topics, Function<ConsumerRecord<String, String>, String> format) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "group.id",
            group,
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "none",
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            50);
    List<String> lines = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      for (String topic : topics) {
        for (int index = 0; index < consumer.partitionsFor(topic).size(); index++) {
          TopicPartition partition = new TopicPartition(topic, index);
          Set<TopicPartition> only = Set.of(partition);
          consumer.assign(only);
          consumer.seekToBeginning(only);
          long end = requireNonNull(consumer.endOffsets(only).get(partition));
          Await.strictly(
              "the end of " + partition,
              () -> {
                consumer
                    .poll(Duration.ofMillis(100))
                    .forEach(record ->
                        lines.add(partition + " " + record.offset() + " " + format.apply(record)));
                return consumer.position(partition) >= end;
              });
          OffsetAndMetadata committed =
              requireNonNull(consumer.committed(only).get(partition), "the offset of " + partition);
          lines.add(partition + " end " + end);
          lines.add(
              partition + " committed " + committed.offset() + " '" + committed.metadata() + "'");
        }
      }
    }
    return lines;
  }

  private static String describe(ConsumerRecord<String, String> record) {
    return "%s %s epoch %s %s %s %s"
        .formatted(
            record.timestampType(),
            record.timestamp(),
            record.leaderEpoch().orElse(-1),
            Stream.of(record.headers().toArray())
                .map(header -> header.key() + "=" + Arrays.toString(header.value()))
                .toList(),
            record.key(),
            record.value());
  }

  Uuid topicId() throws Exception {
    try (Admin admin = admin()) {
      return requireNonNull(
              admin.describeTopics(List.of(RECORDS)).allTopicNames().get().get(RECORDS))
          .topicId();
    }
  }

  static void awaitInSync(Admin admin) {
    Await.until(
        "all replicas to be in sync",
        Duration.ofSeconds(60),
        () -> {
          // A ZooKeeper-mode broker learns of the brokers first, and reports no topics until later.
          Collection<TopicDescription> topics = topics(admin);
          return !topics.isEmpty()
              && topics.stream()
                  .flatMap(topic -> topic.partitions().stream())
                  .allMatch(partition ->
                      partition.leader() != null
                          && partition.isr().size() == partition.replicas().size());
        });
  }

  private static Collection<TopicDescription> topics(Admin admin) throws Exception {
    Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin.describeTopics(names).allTopicNames().get().values();
  }
}
