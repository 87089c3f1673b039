package io.castellan.compat.release;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.PrefixFilteredRecordPrinter;
import io.castellan.compat.client.TopicRecordAndOffsetPrinter;
import io.castellan.compat.client.TopicTestDataWriter;
import io.castellan.compat.client.TransactionTestDataWriter;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import io.castellan.testing.KafkaRequests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Fills a cluster of three brokers through Apache's clients, and reads all of it back as lines. */
final class ClusterContents implements AutoCloseable {
  private static final String RECORDS = "records";
  private static final String TRANSACTIONS = "transactions";

  private final ApacheCliToolRunner clients =
      ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader();
  private final String bootstrap;

  ClusterContents(String bootstrap) {
    this.bootstrap = bootstrap;
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  /** Adds records, offsets, transactions, and a topic, ACL, quota and user with this name. */
  void write(String name) throws Exception {
    try (Admin admin = admin()) {
      List<NewTopic> topics = new ArrayList<>();
      // Before 0.4, a ZooKeeper-mode broker without a replica may not know the config.
      topics.add(new NewTopic(name, 1, (short) 3).configs(Map.of("retention.ms", "86400000")));
      if (!admin.listTopics().names().get().contains(RECORDS)) {
        topics.add(new NewTopic(RECORDS, 3, (short) 3));
        topics.add(new NewTopic(TRANSACTIONS, 1, (short) 3));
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
    run(TopicTestDataWriter.class, bootstrap, "300", RECORDS);
    run(TransactionTestDataWriter.class, bootstrap, TRANSACTIONS, name, "1");
  }

  /** Waits until every replica is in sync, and returns the cluster's contents. */
  List<String> read() throws Exception {
    List<String> lines = new ArrayList<>();
    for (String broker : bootstrap.split(",", -1)) {
      awaitTopics(Integer.parseInt(broker.substring(broker.indexOf(':') + 1)));
    }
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
      admin
          .describeAcls(AclBindingFilter.ANY)
          .values()
          .get()
          .forEach(acl -> lines.add(acl.toString()));
      admin
          .describeClientQuotas(ClientQuotaFilter.all())
          .entities()
          .get()
          .forEach((entity, quotas) -> lines.add(entity + " " + quotas));
      admin
          .describeUserScramCredentials()
          .all()
          .get()
          .values()
          .forEach(user -> lines.add(user.toString()));
    }
    Collections.sort(lines);
    lines.addAll(run(TopicRecordAndOffsetPrinter.class, bootstrap, RECORDS));
    lines.addAll(
        run(PrefixFilteredRecordPrinter.class, bootstrap, TRANSACTIONS, "", "transactions"));
    return lines;
  }

  Uuid topicId() throws Exception {
    try (Admin admin = admin()) {
      return requireNonNull(
              admin.describeTopics(List.of(RECORDS)).allTopicNames().get().get(RECORDS))
          .topicId();
    }
  }

  /** A restarted Apache broker reports no topics at first, and clients may ask any broker. */
  private static void awaitTopics(int port) {
    Duration timeout = Duration.ofSeconds(60);
    MetadataRequestData all = new MetadataRequestData().setTopics(null);
    Await.until(
        "the broker on port " + port + " to know the topics",
        timeout,
        () ->
            !KafkaRequests.send(port, all, 1, MetadataResponseData.class, timeout)
                .topics()
                .isEmpty());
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
                  .allMatch(
                      partition ->
                          partition.leader() != null
                              && partition.isr().size() == partition.replicas().size());
        });
  }

  private static Collection<TopicDescription> topics(Admin admin) throws Exception {
    Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin.describeTopics(names).allTopicNames().get().values();
  }

  private List<String> run(Class<?> main, String... arguments) {
    CliToolResult run = clients.run(main.getName(), List.of(arguments), List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run.lines();
  }

  @Override
  public void close() {
    clients.close();
  }
}
