package io.castellan.compat.tools;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code topic}, {@code group}, {@code user} and {@code acl}, and reads back with Apache's
 * clients.
 */
interface AdminCommandScenarios {
  SecuredCluster cluster();

  @Test
  default void topicIsCreatedAlteredAndDeleted() throws Exception {
    expect(
        0,
        "Created topic life on " + cluster().bootstrap(),
        "topic create life -p 2 -c retention.ms=2d");
    assertEquals("172800000", config("life", "retention.ms"));
    expect(1, "TOPIC_ALREADY_EXISTS", "topic create life");
    expect(0, "already exists", "topic create life -p 5 --if-not-exists");
    expect(0, "life 2 1 healthy", "topic list");
    expect(0, "retention.ms 172800000 (2 d) topic", "topic describe life");

    expect(0, "Altered", "topic alter life -c retention.ms=3d -c min.cleanable.dirty.ratio=.250");
    expect(2, "259200000 (3 d) 3600000 (1 h)", "topic alter life -c retention.ms=1h");
    expect(2, "--yes", "topic alter life --delete-config retention.ms");
    expect(2, "--yes", "topic alter life -p 3");
    expect(1, "cannot be removed", "topic alter life -p 1 -c retention.ms=1h -y");
    expect(1, "no config key retension.ms", "topic alter life --delete-config retension.ms");
    expect(1, "segment.mss", "topic alter life -p 9 -c segment.mss=1 -y");
    assertEquals("259200000", config("life", "retention.ms"));

    expect(
        0,
        "Altered",
        "topic alter life -p 3 -c cleanup.policy=compact,delete --delete-config retention.ms -y");
    assertEquals("604800000", config("life", "retention.ms"));
    assertEquals("compact,delete", config("life", "cleanup.policy"));
    var topic =
        requireNonNull(admin().describeTopics(List.of("life")).allTopicNames().get().get("life"));
    assertEquals(3, topic.partitions().size());
    assertEquals(topic.topicId().toString(), json("topic describe life").path("id").asText());

    expect(2, "--yes", "topic delete life");
    expect(1, "Topic lief does not exist", "topic delete life lief -y");
    assertTrue(admin().listTopics().names().get().contains("life"));
    assertEquals("deleted", json("topic delete --regex lif. -y").at("/results/0/status").asText());
    assertFalse(admin().listTopics().names().get().contains("life"));
    expect(0, "does not exist", "topic delete life --if-exists");
  }

  @Test
  default void internalTopicsAreGuarded() throws Exception {
    fill("bystander");
    expect(0, "Moved", "group seek bystander --create --topic bystander --to end -y");
    for (String change :
        List.of("delete bystander", "alter -p 99", "alter -c cleanup.policy=delete")) {
      expect(1, "internal topic __consumer_offsets", "topic " + change + " __consumer_offsets -y");
    }
    expect(1, "No topic matches", "topic delete --regex __consumer.* -y");
    expect(1, "internal topic", "topic create __transaction_state");
    expect(0, "__consumer_offsets 3", "topic list --internal");
    assertFalse(json("topic list").findValuesAsText("name").contains("__consumer_offsets"));
    assertEquals(20, json("topic describe bystander").path("records").asInt());
  }

  /**
   * A seek moves exactly the selected partitions, and each to the nearest offset within its log.
   */
  @Test
  default void randomSeeksAgreeWithAModel() throws Exception {
    long firstMs = fill("sought");
    long[] starts = {0, 3};
    admin()
        .deleteRecords(Map.of(new TopicPartition("sought", 1), RecordsToDelete.beforeOffset(3)))
        .all()
        .get();
    expect(1, "--create", "group seek seeker --topic sought --to start -y");
    expect(0, "sought 1 - 3 7", "group seek seeker --topic sought --to start -y --create");
    expect(2, "sought 1 3 10 0", "group seek seeker --to end");
    expect(0, "would move", "group seek seeker --to end --dry-run -y");
    expect(2, "put @", "group seek seeker -y --to " + firstMs);
    expect(1, "no partition 2", "group seek seeker --to end --topic sought:0,2 -y");
    long[] model = starts.clone();
    assertEquals(List.of(0L, 3L), offsets("seeker"));
    Random random = new Random(66);
    for (int step = 0; step < 12; step++) {
      int n = random.nextInt(13);
      int only = random.nextInt(3);
      int kind = step % 3;
      String place =
          List.of(
                  "--to " + n,
                  "--shift-by " + (n - 6),
                  "--to " + Instant.ofEpochMilli(firstMs + n * 1000L))
              .get(kind);
      expect(
          0,
          "Moved",
          "group seek seeker -y " + place + (only < 2 ? " --topic sought:" + only : ""));
      for (int p = 0; p < 2; p++) {
        if (only == 2 || only == p) {
          model[p] = Math.max(starts[p], Math.min(10, kind == 1 ? model[p] + n - 6 : n));
        }
      }
      assertEquals(List.of(model[0], model[1]), offsets("seeker"), place);
    }
    expect(0, "Deleted the offsets", "group delete seeker --topic sought -y");
    assertEquals(List.of(), offsets("seeker"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  default void groupChangesOnlyWithoutMembers(String protocol) throws Exception {
    String name = "live-" + protocol;
    fill(name);
    Map<String, Object> config = cluster().clientConfig();
    config.putAll(
        Map.of(
            "group.id",
            name,
            "group.protocol",
            protocol,
            "client.id",
            "a\033b",
            "enable.auto.commit",
            false));
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      Await.until(
          "an assignment",
          () ->
              consumer.poll(Duration.ofMillis(50)).isEmpty() && consumer.assignment().size() == 2);
      consumer.commitSync(Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(4)));
      expect(0, name + " " + protocol + " Stable 1 1 16", "group list --topic " + name);
      expect(0, "a\\u001bb 127.0.0.1 " + name + ": 0–1", "group describe " + name);
      assertEquals("a\033b", json("group describe " + name).at("/members/0/clientId").asText());
      expect(0, name + " 16", "lag --group " + name);
      expect(1, "has members", "group seek --to end -y " + name);
      expect(1, "has members", "group delete -y " + name);
    }
    expect(0, "Moved", "group seek --to end -y " + name);
    assertEquals(List.of(10L), offsets(name));
    deleteGroup(name);
  }

  @Test
  default void shareGroupIsMoved() throws Exception {
    fill("jobs");
    var partition = new TopicPartition("jobs", 0);
    admin().alterShareGroupOffsets("workers", Map.of(partition, 2L)).all().get();
    Await.eventually(() -> expect(0, "workers share Empty 0 1 8", "group list --type share"));
    expect(0, "jobs 0 2 7 3", "group seek workers --shift-by 5 -y");
    expect(0, "jobs 0 7 10 3", "group describe workers");
    var offsets =
        admin()
            .listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo("workers")
            .get();
    assertEquals(7, requireNonNull(offsets.get(partition)).startOffset());
    deleteGroup("workers");
  }

  @Test
  default void userLogsInAndGetsWhatItsAclsAllow(@TempDir Path directory) throws Exception {
    CliToolResult created =
        cluster()
            .run(
                SecuredCluster.ADMIN,
                "first pässword\n",
                "user",
                "create",
                "ann",
                "--password-stdin",
                "--iterations",
                "5000");
    assertEquals(0, created.exitCode(), created::toString);
    assertFalse(created.toString().contains("pässword"));
    expect(
        0,
        "Created 5 ACLs",
        "acl create --principal ann --producer --consumer --topic ann- --group ann- --prefix");
    fill("ann-orders");
    Map<String, Object> config = cluster().clientConfig("ann", "first pässword");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      assertEquals(10, producer.send(new ProducerRecord<>("ann-orders", "x")).get().offset());
    }
    config.putAll(Map.of("group.id", "ann-app", "auto.offset.reset", "earliest"));
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("ann-orders"));
      Await.until("records", () -> !consumer.poll(Duration.ofMillis(50)).isEmpty());
    }

    Path file = Files.writeString(directory.resolve("password"), "second\n");
    expect(1, "already exists", "user create ann --password-file " + file);
    expect(1, "does not exist", "user alter anne --password-file " + file);
    expect(0, "Altered user ann", "user alter ann --password-file " + file);
    expect(0, "ann SCRAM-SHA-256 5000 ann SCRAM-SHA-512 5000", "user list");
    for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512")) {
      Map<String, Object> login = cluster().clientConfig("ann", "second");
      login.put("sasl.mechanism", mechanism);
      try (Admin ann = Admin.create(login)) {
        assertEquals(Set.of("ann-orders"), ann.listTopics().names().get());
      }
    }
    expect(2, "--yes", "user delete ann");
    expect(0, "Deleted user ann", "user delete ann -y");
    assertFalse(admin().describeUserScramCredentials().users().get().contains("ann"));
  }

  @Test
  default void aclsAreDeletedOnlyAsTheyWereNamed() throws Exception {
    expect(0, "Created 1 ACL", "acl create --principal bob --operation read --topic pay --prefix");
    expect(
        0,
        "Created 2 ACLs",
        "acl create --allow-principal User:bob --operation Write,IdempotentWrite --topic payroll --cluster");
    String denial = "acl create --deny-principal bob --operation all --topic * --host ::1";
    expect(2, "--yes", denial);
    expect(0, "Created 1 ACL", denial + " -y");
    Set<String> expected =
        new HashSet<>(
            Set.of(
                "ALLOW READ TOPIC PREFIXED pay *",
                "ALLOW WRITE TOPIC LITERAL payroll *",
                "ALLOW IDEMPOTENT_WRITE CLUSTER LITERAL kafka-cluster *",
                "DENY ALL TOPIC LITERAL * 0:0:0:0:0:0:0:1"));
    assertEquals(expected, aclsOfBob());
    assertEquals(
        List.of("*", "pay", "payroll"),
        json("acl list --principal bob --topic payroll").findValuesAsText("resourceName"));

    expect(2, "User:bob * allow write topic literal payroll", "acl delete --topic payroll");
    expect(1, "No ACL matches", "acl delete --topic pay -y");
    expect(0, "Deleted 1 ACL", "acl delete --topic payroll -y");
    expected.remove("ALLOW WRITE TOPIC LITERAL payroll *");
    assertEquals(expected, aclsOfBob());
    expect(2, "The principal gains", "acl delete --principal bob");
    expect(0, "Deleted 2 ACLs", "acl delete --allow-principal bob -y");
    expect(0, "Deleted 1 ACL", "acl delete --host ::1 -y");
    assertEquals(Set.of(), aclsOfBob());
  }

  @Test
  default void aListOfNamesMeansEachOfThem() throws Exception {
    expect(
        0, "Created 4 ACLs", "acl create --deny-principal cy,di --operation read --group x,y -y");
    expect(0, "User:cy,di * allow", "acl create --principal cy\\,di --operation read --group x");
    assertEquals(
        List.of("User:cy", "User:di"),
        json("acl list --deny-principal cy,User:di --group y").findValuesAsText("principal"));
    expect(2, "case-sensitive", "acl delete --principal user:cy --if-exists -y");
    expect(0, "Deleted 1 ACL", "acl delete --principal cy,di -y"); // the one with that very name
    expect(2, "None of them is for User:dy", "acl delete --principal cy,dy");
    expect(0, "Deleted 4 ACLs", "acl delete --principal cy,di -y");
    expect(2, "but there is guest", "user delete nobody,guest --if-exists -y");
    expect(2, "without User:", "user delete User:guest --if-exists -y");
  }

  @Test
  default void trimDeletesExactlyWhatItShows() throws Exception {
    long firstMs = fill("trimmed");
    String time = "topic trim trimmed --before " + Instant.ofEpochMilli(firstMs + 1_500);
    expect(2, "0 0 2 10 2 1 0 2 10 2", time);
    expect(0, "would delete 4 records", time + " --dry-run -y");
    expect(2, "own offsets", "topic trim trimmed --before 5 -y");
    expect(1, "ends at offset 10", "topic trim trimmed --before 11 -p all -y");
    expect(1, "no partition 2", "topic trim trimmed --before 5 -p 1,2 -y");
    assertEquals(List.of("0", "0"), json("topic describe trimmed").findValuesAsText("startOffset"));

    expect(0, "Deleted 4 records", time + " -y");
    assertEquals(3, json("topic trim-prefix trimmed --before 5 -p 1 -y").path("records").asInt());
    assertEquals(List.of("2", "5"), json("topic describe trimmed").findValuesAsText("startOffset"));
    expect(0, "Deleted 0 records", "topic trim trimmed --before 1d");
    expect(0, "Deleted 13 records", "topic trim trimmed --before 1s -y");
    expect(0, "has no effect", "topic create kept -c cleanup.policy=compact -c retention.ms=1d");
    expect(1, "includes delete", "topic trim kept --before end");
  }

  @Test
  default void userSeesWhatItMayOfATopic() throws Exception {
    fill("sized");
    cluster().succeed("topic", "create", "blank");
    JsonNode sizes = json("topic list --sizes blank sized");
    assertEquals(List.of("sized", "blank"), sizes.findValuesAsText("name"));
    assertEquals(json("topic describe sized").path("sizeBytes"), sizes.at("/0/diskBytes"));

    expect(0, "Created", "acl create --principal guest --operation describe --topic sized");
    CliToolResult shown = cluster().run(SecuredCluster.GUEST, "", "topic", "describe", "sized");
    CliToolResult hidden = cluster().run(SecuredCluster.GUEST, "", "topic", "list", "--sizes");
    expect(0, "Deleted", "acl delete --topic sized -y");
    assertEquals(0, shown.exitCode(), shown::toString);
    assertTrue(
        shown.out().contains("PARTITION") && shown.err().contains("DescribeConfigs"),
        shown::toString);
    assertEquals(1, hidden.exitCode(), hidden::toString);
    assertTrue(hidden.err().contains("Describe permission on the cluster"), hidden::toString);
  }

  @Test
  default void provisioningDoesWhatItsDryRunShows(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("password"), "secret");
    Path file = directory.resolve("wanted.yaml");
    String wanted =
        """
        topics: [{name: planned, partitions: %s, config: {%s, min.cleanable.dirty.ratio: .50}}]
        users: [{name: planner, passwordFile: password}]
        acls: [{principal: planner, operations: read, topic: planned}]
        """;
    String dryRun = "provision --dry-run " + file;
    Files.writeString(file, wanted.formatted(1, "retention.ms: 2d"));
    expect(3, "3 to create, 0 to alter, 0 unchanged", dryRun);
    expect(0, "3 created, 0 altered", "provision " + file);
    expect(0, "0 to create, 0 to alter, 3 unchanged", dryRun);

    Files.writeString(file, wanted.formatted(2, "retention.ms: 1d"));
    expect(
        3, "and would be 86400000 (1 d). partitions is 1, and would be 2. If this lowers", dryRun);
    assertEquals("172800000", config("planned", "retention.ms"));
    expect(0, "and is 86400000 (1 d). partitions was 1, and is 2.", "provision " + file);
    Files.writeString(
        file, "topics: [{name: planned, config: &c {wrong: 1}}, {name: unborn, config: *c}]");
    expect(1, "0 to create, 0 to alter, 0 unchanged, 2 refused", dryRun);
  }

  @Test
  default void provisioningMayGrantItsOwnPermissions(@TempDir Path directory) throws Exception {
    expect(0, "Created", "acl create --principal guest --cluster --operation alter");
    Path file =
        Files.writeString(
            directory.resolve("wanted.yaml"),
            "{topics: [{name: own}], acls: [{principal: guest, operations: all, topic: own}]}");
    CliToolResult result = cluster().run(SecuredCluster.GUEST, "", "provision", file.toString());
    expect(0, "Deleted", "acl delete --principal guest -y");
    assertTrue(result.out().contains("2 created"), result::toString);
  }

  @Test
  default void userDeletesAllItsOwnAcls() throws Exception {
    expect(
        0,
        "create-tokens user literal User:joe",
        "acl create --principal guest --cluster --user-principal joe --operation all,alter,describe,create-tokens");
    CliToolResult result =
        cluster().run(SecuredCluster.GUEST, "", "acl", "delete", "--principal=guest", "-y");
    assertEquals(0, result.exitCode(), result::toString);
    assertTrue(
        admin().describeAcls(AclBindingFilter.ANY).values().get().stream()
            .noneMatch(acl -> acl.entry().principal().equals("User:guest")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topic create denied --if-not-exists",
        "topic delete denied --if-exists -y",
        "group delete denied --if-exists -y",
        "user list",
        "acl list"
      })
  default void missingPermissionIsNamed(String line) throws Exception {
    CliToolResult result = cluster().run(SecuredCluster.GUEST, "", line.split(" "));
    assertEquals(1, result.exitCode(), result::toString);
    assertTrue(result.err().contains("ACLs do not allow"), result::toString);
  }

  private void deleteGroup(String id) throws Exception {
    expect(2, "--yes", "group delete " + id);
    expect(0, "Deleted group " + id, "group delete -y " + id);
    assertTrue(
        admin().listGroups().all().get().stream().noneMatch(group -> group.groupId().equals(id)));
  }

  /** Creates two partitions of ten records, a second apart, and returns the time of the first. */
  private long fill(String topic) throws Exception {
    cluster().succeed("topic", "create", topic, "-p", "2");
    long firstMs = System.currentTimeMillis() - 60_000;
    try (var producer =
        new KafkaProducer<>(
            cluster().clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 20; i++) {
        producer.send(new ProducerRecord<>(topic, i % 2, firstMs + i / 2 * 1000L, "k", "v")).get();
      }
    }
    return firstMs;
  }

  private List<Long> offsets(String group) throws Exception {
    return admin()
        .listConsumerGroupOffsets(group)
        .partitionsToOffsetAndMetadata()
        .get()
        .entrySet()
        .stream()
        .sorted(Comparator.comparingInt(entry -> entry.getKey().partition()))
        .map(entry -> entry.getValue().offset())
        .toList();
  }

  private Set<String> aclsOfBob() throws Exception {
    return admin().describeAcls(AclBindingFilter.ANY).values().get().stream()
        .filter(acl -> acl.entry().principal().equals("User:bob"))
        .map(acl ->
            "%s %s %s %s %s %s"
                .formatted(
                    acl.entry().permissionType(),
                    acl.entry().operation(),
                    acl.pattern().resourceType(),
                    acl.pattern().patternType(),
                    acl.pattern().name(),
                    acl.entry().host()))
        .collect(Collectors.toSet());
  }

  private String config(String topic, String key) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return requireNonNull(admin().describeConfigs(List.of(resource)).all().get().get(resource))
        .get(key)
        .value();
  }

  private Admin admin() {
    return cluster().admin();
  }

  private JsonNode json(String line) throws Exception {
    return new ObjectMapper().readTree(cluster().succeed((line + " --json").split(" ")));
  }

  private void expect(int exitCode, String text, String line) throws Exception {
    CliToolResult result = cluster().run(SecuredCluster.ADMIN, "", line.split(" "));
    assertEquals(exitCode, result.exitCode(), () -> line + ": " + result);
    assertTrue(
        (result.out() + result.err()).replaceAll("\\s+", " ").contains(text),
        () -> line + ": " + result);
  }
}
