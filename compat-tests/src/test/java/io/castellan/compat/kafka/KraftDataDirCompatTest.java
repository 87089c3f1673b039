package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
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
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replaces a single KRaft node in place and back again. Each server must find everything that the
 * other stored, finish the transaction that it left open, and add more.
 */
@ExtendWith(ProcessLeakCheck.class)
class KraftDataDirCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int NODE = 1;

  /** The user that the format adds. */
  private static final String FIRST_USER = "founder";

  private final List<String> names = new ArrayList<>();
  private final Map<String, DelegationToken> tokens = new HashMap<>();

  @ParameterizedTest(name = "formatted by {0}, run by {1} and {2}, killed: {3}, {4} voters")
  @CsvSource({
    "APACHE_4_4, APACHE_4_4, CASTELLAN, false, DYNAMIC",
    "APACHE_4_4, APACHE_4_4, CASTELLAN, true, STATIC",
    "APACHE_4_0, APACHE_4_0, CASTELLAN, false, DYNAMIC",
    "APACHE_3_9, APACHE_3_9, CASTELLAN, true, STATIC",
    "APACHE_4_4, CASTELLAN, APACHE_4_4, true, DYNAMIC",
    "APACHE_3_9, CASTELLAN, APACHE_3_9, false, STATIC",
    "CASTELLAN, APACHE_4_4, CASTELLAN, false, DYNAMIC",
    "CASTELLAN, CASTELLAN, APACHE_4_4, false, STATIC"
  })
  @RealProcesses("SIGKILL")
  void eachServerContinuesWithWhatTheOtherStored(
      KafkaServer tool,
      KafkaServer first,
      KafkaServer second,
      boolean killed,
      Voters voters,
      @TempDir Path directory)
      throws Exception {
    CompatibilityMatrix.sample(killed && first == KafkaServer.APACHE_4_4);
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, voters, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(Roles.COMBINED, NODE)) {
      int scramPort = cluster.addScramListener(NODE);
      cluster.configure(NODE, ScramClients.SERVER_CONFIG.toArray(String[]::new));
      cluster.configure(NODE, "broker.session.timeout.ms=4000");
      cluster.format(tool, ScramClients.addScram(FIRST_USER));
      cluster.start(first, NODE);
      boolean kafka4 = tool != KafkaServer.APACHE_3_9;
      for (KafkaServer next : List.of(second, first)) {
        String name = names.isEmpty() ? "first" : "second";
        KafkaProducer<Long, Long> producer = transactionalProducer(cluster, name);
        try {
          store(cluster, scramPort, producer, name, kafka4);
          String before = describe(cluster);
          if (killed) {
            cluster.kill(NODE);
          } else {
            cluster.stop(NODE);
          }
          cluster.start(next, NODE);
          CliTranscriptAssertions.assertEqual("? ", before, describe(cluster));
          producer.commitTransaction();
        } finally {
          producer.close(Duration.ZERO);
        }
        verify(cluster, scramPort);
      }
      cluster.stop(NODE);
    }
  }

  /** Stores one of everything under the name, and leaves the producer in a transaction. */
  private void store(
      KafkaCluster cluster,
      int scramPort,
      KafkaProducer<Long, Long> producer,
      String name,
      boolean kafka4)
      throws Exception {
    names.add(name);
    String value = Integer.toString(1_000_000 + names.size());
    try (Admin admin = cluster.admin()) {
      NewTopic topic = new NewTopic(name, 1, (short) 1).configs(Map.of("retention.ms", "-1"));
      admin.createTopics(List.of(topic, new NewTopic("deleted", 1, (short) 1))).all().get();
      admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all().get();
      admin.deleteTopics(List.of("deleted")).all().get();
      set(admin, ConfigResource.Type.TOPIC, name, "max.message.bytes", value);
      set(admin, ConfigResource.Type.BROKER, "", "message.max.bytes", value);
      set(admin, ConfigResource.Type.BROKER, "" + NODE, "log.cleaner.backoff.ms", value);
      admin.alterUserScramCredentials(List.of(ScramClients.credential(name))).all().get();
      admin
          .createAcls(List.of(acl(name, "kept"), acl(name, "deleted"), acl(name, name)))
          .all()
          .get();
      admin.deleteAcls(List.of(acl(name, "deleted").toFilter())).all().get();
      setQuota(admin, Map.of("user", name, "client-id", name), "producer_byte_rate", 1e9);
      setQuota(admin, Map.of("ip", "192.0.2." + names.size()), "connection_creation_rate", 50);
    }
    Await.until(
        "a token of " + name,
        TIMEOUT,
        () -> {
          try (Admin user = ScramClients.admin(scramPort, name)) {
            tokens.put(name, user.createDelegationToken().delegationToken().get());
            return true;
          }
        });

    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, 0, null, 1L));
    producer.commitTransaction();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, 0, null, 2L)).get();
    producer.abortTransaction();
    commitOffset(cluster, name, "classic");
    if (kafka4) {
      commitOffset(cluster, name, "consumer");
    }
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, 0, null, 3L)).get();
  }

  /** Checks the records, the logins and the ACLs of everything that was stored so far. */
  private void verify(KafkaCluster cluster, int scramPort) throws Exception {
    for (String name : names) {
      Await.until(
          "the committed records of " + name,
          TIMEOUT,
          () -> {
            Collection<Long> found =
                AckedRecordDurabilityVerifier.read(cluster.bootstrap(), name, 0).values();
            if (!List.copyOf(found).equals(List.of(1L, 3L))) {
              throw new IllegalStateException(found.toString());
            }
            return true;
          });
      try (Admin user = ScramClients.admin(scramPort, name);
          Admin token = ScramClients.admin(scramPort, requireNonNull(tokens.get(name)))) {
        assertEquals(Set.of(name), user.listTopics().names().get());
        assertEquals(Set.of(name), token.listTopics().names().get());
      }
    }
    try (Admin admin = cluster.admin();
        Admin founder = ScramClients.admin(scramPort, FIRST_USER)) {
      assertEquals(Set.copyOf(names), admin.listTopics().names().get());
      assertEquals(Set.of(), founder.listTopics().names().get());
      assertEquals(
          names.size(),
          admin.describeTransactions(names).all().get().values().stream()
              .mapToLong(TransactionDescription::producerId)
              .distinct()
              .count(),
          "distinct producer ids");
    }
  }

  /** Describes the stored state, in a form that does not depend on the server. */
  private String describe(KafkaCluster cluster) throws Exception {
    Map<String, Collection<?>> state = new TreeMap<>();
    try (Admin admin = cluster.admin()) {
      state.put("cluster id", List.of(admin.describeCluster().clusterId().get()));
      state.put(
          "features",
          admin.describeFeatures().featureMetadata().get().finalizedFeatures().entrySet().stream()
              .map(feature -> feature.getKey() + "=" + feature.getValue().maxVersionLevel())
              .toList());
      state.put(
          "topics", admin.listTopics(new ListTopicsOptions().listInternal(true)).listings().get());
      state.put("ACLs", admin.describeAcls(AclBindingFilter.ANY).values().get());
      state.put("users", admin.describeUserScramCredentials().all().get().values());
      state.put(
          "quotas",
          admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().entrySet());
      state.put("default configs", overrides(admin, ConfigResource.Type.BROKER, ""));
      state.put("broker configs", overrides(admin, ConfigResource.Type.BROKER, "" + NODE));
      for (String name : names) {
        state.put("configs of " + name, overrides(admin, ConfigResource.Type.TOPIC, name));
        state.put(
            "partitions of " + name,
            admin.describeTopics(List.of(name)).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(partition -> partition.partition() + " on " + partition.replicas())
                .toList());
        for (String group : List.of(name + "-classic", name + "-consumer")) {
          state.put(
              "offsets of " + group,
              admin
                  .listConsumerGroupOffsets(group)
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .entrySet());
        }
        TransactionDescription transaction =
            admin.describeTransactions(List.of(name)).description(name).get();
        state.put(
            "transaction " + name,
            List.of(
                transaction.state()
                    + " of producer "
                    + transaction.producerId()
                    + " at epoch "
                    + transaction.producerEpoch()
                    + " in "
                    + transaction.topicPartitions()));
      }
    }
    StringBuilder text = new StringBuilder();
    state.forEach((kind, items) -> {
      text.append("? ").append(kind).append('\n');
      items.stream().map(String::valueOf).sorted().forEach(item -> text.append(item).append('\n'));
    });
    return text.toString();
  }

  private static List<String> overrides(Admin admin, ConfigResource.Type type, String name)
      throws Exception {
    return admin
        .describeConfigs(List.of(new ConfigResource(type, name)))
        .all()
        .get()
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .filter(entry -> entry.source().name().startsWith("DYNAMIC"))
        .map(entry -> entry.name() + "=" + entry.value() + " " + entry.source())
        .toList();
  }

  private static void set(
      Admin admin, ConfigResource.Type type, String name, String key, String value)
      throws Exception {
    AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(set))).all().get();
  }

  private static void setQuota(Admin admin, Map<String, String> entity, String key, double value)
      throws Exception {
    ClientQuotaAlteration quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(entity), List.of(new ClientQuotaAlteration.Op(key, value)));
    admin.alterClientQuotas(List.of(quota)).all().get();
  }

  private static AclBinding acl(String user, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.ALLOW));
  }

  private static KafkaProducer<Long, Long> transactionalProducer(KafkaCluster cluster, String id) {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "transactional.id",
            id,
            "transaction.timeout.ms",
            "600000"),
        new LongSerializer(),
        new LongSerializer());
  }

  /** Joins a group with the protocol, reads the topic's committed record and commits. */
  private static void commitOffset(KafkaCluster cluster, String topic, String protocol) {
    try (KafkaConsumer<Long, Long> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "group.id",
                topic + "-" + protocol,
                "group.protocol",
                protocol,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest"),
            new LongDeserializer(),
            new LongDeserializer())) {
      consumer.subscribe(List.of(topic));
      Await.until("a record", TIMEOUT, () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      consumer.commitSync();
    }
  }
}
