package io.castellan.compat.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaServer;
import io.castellan.testing.Await;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the everyday commands on a secured Apache Kafka, and reads back what they write with
 * Apache's clients. The tests share the broker, so each uses names of its own.
 */
class SecuredCommandsTest implements AdminCommandScenarios, ClusterCommandScenarios {
  private static SecuredCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = new SecuredCluster(KafkaServer.APACHE_4_4, directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  // Topics, groups and access

  @Override
  public SecuredCluster cluster() {
    return cluster;
  }

  @Override
  public String software() {
    return "Kafka 4.4+";
  }

  // The standalone registry

  @Test
  void standaloneRegistriesShareATopicWithTheAclsOfConfluents(@TempDir Path directory)
      throws Exception {
    try (var scenario = new StandaloneRegistryScenario(cluster)) {
      scenario.run(directory);
    }
  }

  // Records and schemas

  @Test
  void recordsAreProducedAndConsumed() throws Exception {
    cluster.succeed("topic", "create", "lines");
    String lines =
        IntStream.range(0, 20_000).mapToObj(i -> i + ":v\n").collect(Collectors.joining());
    // Above max.message.bytes, with further batches in flight behind it.
    var refused =
        cluster.run(
            SecuredCluster.ADMIN,
            lines + "k:" + "x".repeat(1_100_000) + "\n" + lines,
            "produce",
            "lines",
            "-p",
            "0",
            "-K",
            ":");
    assertEquals(1, refused.exitCode());
    assertTrue(refused.err().matches("(?s).*Line 20001: .* Sent 20000 records.*"), refused::err);

    var partition = new TopicPartition("lines", 0);
    try (var consumer =
        new KafkaConsumer<>(
            cluster.clientConfig(), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      StringBuilder read = new StringBuilder();
      while (read.length() < lines.length()) {
        consumer
            .poll(Duration.ofSeconds(1))
            .forEach(each -> read.append(each.key() + ":" + each.value() + "\n"));
      }
      assertEquals(lines, read.toString());
    }
    assertEquals(
        lines,
        cluster.succeed(
            "consume", "lines", "-e", "-K", ":", "--from", "1h", "--group", "line-readers"));
    assertEquals(
        new OffsetAndMetadata(20_000),
        cluster
            .admin()
            .listConsumerGroupOffsets("line-readers")
            .partitionsToOffsetAndMetadata()
            .get()
            .get(partition));

    for (String command : List.of("produce", "consume")) {
      var denied = cluster.run(SecuredCluster.GUEST, "a\n", command, "lines");
      assertEquals(1, denied.exitCode());
      assertTrue(denied.err().contains("ACLs"), denied::err);
    }
    var unknown = cluster.run(SecuredCluster.ADMIN, "", "schema", "list");
    assertTrue(unknown.err().contains("No schema registry is known"), unknown::err);
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void consumeJoinsTheGroupOfJavasConsumer(String protocol) throws Exception {
    String name = "joined-" + protocol;
    cluster.succeed("topic", "create", name, "-p", "2");
    String records = "{\"partition\":0,\"value\":0}\n{\"partition\":1,\"value\":1}\n";
    assertEquals(
        0, cluster.run(SecuredCluster.ADMIN, records, "produce", name, "--json").exitCode());
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(
        Map.of("group.id", name, "group.protocol", protocol, "enable.auto.commit", false));
    if (protocol.equals("classic")) {
      config.put("heartbeat.interval.ms", 100);
    }
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      Await.until(
          "an assignment",
          () ->
              consumer.poll(Duration.ofMillis(50)).isEmpty() && consumer.assignment().size() == 2);
      var command =
          new FutureTask<>(() -> cluster.succeed("consume", name, "-g", name, "--join", "-e"));
      new Thread(command).start();
      Await.until(
          "the command's end",
          Duration.ofSeconds(60),
          () -> consumer.poll(Duration.ofMillis(50)).isEmpty() && command.isDone());
      assertEquals(
          Map.of(
              new TopicPartition(name, Integer.parseInt(command.get().strip())),
              new OffsetAndMetadata(1)),
          cluster.admin().listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get());
    }
  }

  // Health

  @Test
  void healthIsKnownOnlyToAUserWhoSeesEveryTopic() throws Exception {
    cluster.admin().createTopics(List.of(new NewTopic("health-hidden", 1, (short) 1))).all().get();
    assertTrue(
        cluster.succeed("health", "--wait=60", "--ignore=log_dir_filling").startsWith("HEALTHY"));
    assertEquals(
        3, cluster.run(SecuredCluster.ADMIN, "", "health", "--can-stop=1", "--wait=60").exitCode());
    assertGuestHealth(1, "Describe permission on the cluster");

    var allow =
        new AccessControlEntry("User:guest", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
    var deny =
        new AccessControlEntry("User:guest", "*", AclOperation.DESCRIBE, AclPermissionType.DENY);
    List<AclBinding> acls =
        List.of(
            new AclBinding(
                new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                allow),
            new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL), allow),
            new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "health-", PatternType.PREFIXED), deny));
    try {
      cluster.admin().createAcls(acls.subList(0, 2)).all().get();
      assertGuestHealth(0, "HEALTHY");
      assertTrue(
          cluster
              .run(SecuredCluster.GUEST, "", "health", "--can-stop=1")
              .out()
              .startsWith("cannot stop now: min.insync.replicas of"));
      cluster.admin().createAcls(acls.subList(2, 3)).all().get();
      assertGuestHealth(1, "Describe permission on all topics");
      assertTrue(
          cluster
              .run(SecuredCluster.GUEST, "", "health", "--can-stop=1")
              .out()
              .startsWith("cannot stop now: ACLs may hide topics"));
    } finally {
      cluster.admin().deleteAcls(acls.stream().map(AclBinding::toFilter).toList()).all().get();
      assertGuestHealth(1, "Describe permission on the cluster");
    }
  }

  private static void assertGuestHealth(int exitCode, String text) {
    Await.eventually(() -> {
      var result = cluster.run(SecuredCluster.GUEST, "", "health", "--ignore=log_dir_filling");
      assertEquals(exitCode, result.exitCode(), result::toString);
      assertTrue(result.out().contains(text), result::toString);
    });
  }

  @Test
  void bundleHasTheBrokersConfigWithoutItsPasswords(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("bundle.zip");
    cluster.succeed("health", "--wait=60", "--ignore=log_dir_filling");
    cluster.succeed("bundle", "--no-nodes", "--output=" + file);
    try (var zip = FileSystems.newFileSystem(file)) {
      assertTrue(
          Files.readAllLines(zip.getPath("cluster/broker-1/config.properties"))
              .containsAll(List.of("node.id=1", "ssl.keystore.password=[hidden]")));
      assertTrue(
          Files.readString(zip.getPath("cluster/metadata.json"))
              .contains(cluster.admin().describeCluster().clusterId().get()));
    }
  }
}
