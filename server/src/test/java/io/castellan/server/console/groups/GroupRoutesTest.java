package io.castellan.server.console.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.testing.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the console's group pages and endpoints, checking the results with Apache's clients. */
@Timeout(120)
class GroupRoutesTest {
  /**
   * The timestamp of the first record in both partitions of the topic "orders". Each further record
   * is one hour newer.
   */
  private static final long FIRST_TIMESTAMP = System.currentTimeMillis() - hours(20);

  private static final int RECORDS_PER_PARTITION = 10;

  private static WebConsoleTestNode node;
  private static Admin admin;
  private static WebConsoleTestClient console;

  @BeforeAll
  static void startNode(@TempDir Path directory) throws Exception {
    node =
        WebConsoleTestNode.secured(
            directory,
            Map.of(
                "share.coordinator.state.topic.replication.factor", "1",
                "share.coordinator.state.topic.min.isr", "1",
                "share.coordinator.state.topic.num.partitions", "1"));
    admin = node.admin();
    console = node.clientOf("admin");
    admin
        .createTopics(List.of(topic("orders", 2), topic("payments", 1), topic("trimmed", 1)))
        .all()
        .get();
    try (var producer = producer(Map.of("compression.type", "gzip", "linger.ms", "50"))) {
      for (int i = 0; i < RECORDS_PER_PARTITION; i++) {
        long timestamp = FIRST_TIMESTAMP + hours(i);
        producer.send(new ProducerRecord<>("orders", 0, timestamp, "key", "value"));
        producer.send(new ProducerRecord<>("orders", 1, timestamp, "key", "value"));
        producer.send(new ProducerRecord<>("trimmed", 0, timestamp, "key", "value"));
      }
    }
  }

  @AfterAll
  static void stopNode() {
    admin.close();
    node.close();
  }

  @Test
  void groupListSupportsSearchSortingAndPaging() throws Exception {
    commit("list-a", "orders", 9, 10);
    commit("list-b", "orders", 2, 3);
    commit("list-c", "trimmed", 6);

    JsonNode largest = console.api("/groups?search=LIST-&sort=lag&pageSize=2").get("groups");
    assertEquals(List.of("list-b", "list-c"), largest.findValuesAsText("id"));
    assertEquals(List.of("15", "4"), largest.findValuesAsText("lag"));
    assertEquals(3, largest.get("total").asInt());
    assertEquals(
        List.of("4"),
        console.api("/groups?search=list-&pageSize=2&page=2").findValuesAsText("lag"));
    assertEquals(
        List.of("list-a", "list-b"),
        console.api("/topics/orders/groups?search=list-").findValuesAsText("id"));
    console.get("/api/v1/topics/missing/groups").expect(404);
    browser().get("/topics/orders/groups").expect(200).expectText("/groups/list-a?topic=orders");
  }

  @Test
  void timeLagIsAgeOfNextRecord() throws Exception {
    commit("aging", "orders", 4, 10);

    long before = System.currentTimeMillis();
    JsonNode partitions = console.api("/groups/aging").at("/partitions/items");
    long after = System.currentTimeMillis();

    assertEquals(List.of("6", "0"), partitions.findValuesAsText("lag"));
    long fetchedAt = FIRST_TIMESTAMP + hours(4) + partitions.at("/0/lagMs").asLong();
    assertTrue(before <= fetchedAt && fetchedAt <= after, partitions::toString);
    assertFalse(partitions.at("/0/lagEstimated").asBoolean());
    assertEquals("0", partitions.at("/1/lagMs").asText());
  }

  @Test
  void timeLagIsZeroIfOnlyTransactionMarkerIsUnconsumed() throws Exception {
    try (var producer = producer(Map.of("transactional.id", "payer"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("payments", "value"));
      producer.commitTransaction();
    }
    commit("after-transaction", "payments", 1);
    Await.strictly(() -> console.api("/groups/after-transaction").get("lag").asInt() == 1);

    assertEquals(List.of("0"), console.api("/groups/after-transaction").findValuesAsText("lagMs"));
  }

  @Test
  void committedOffsetBelowLogStartIsReportedAsOutOfRange() throws Exception {
    commit("behind", "trimmed", 1);
    admin
        .deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(5)))
        .all()
        .get();

    JsonNode partition = console.api("/groups/behind").at("/partitions/items/0");
    assertTrue(partition.get("outOfRange").asBoolean());
    assertEquals(15, Duration.ofMillis(partition.get("lagMs").asLong()).toHours());
    assertEquals(List.of("5"), preview("behind", "to=offset&offset=2"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void activeGroupShowsItsMembersAndRefusesChanges(String protocol) throws Exception {
    String group = "active-" + protocol;
    Map<String, Object> config = node.clientConfig();
    config.putAll(
        Map.of(
            "group.id",
            group,
            "group.protocol",
            protocol,
            "client.id",
            "<b>client</b>",
            "group.instance.id",
            "instance-1",
            "enable.auto.commit",
            "false",
            "fetch.max.wait.ms",
            "10"));
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      while (consumer.assignment().size() < 2) {
        consumer.poll(Duration.ofMillis(20));
      }

      JsonNode details = console.api("/groups/" + group);
      assertEquals(protocol.toUpperCase(Locale.ROOT), details.get("type").asText());
      JsonNode member = details.at("/members/items/0");
      assertEquals("instance-1", member.get("instanceId").asText());
      assertEquals("127.0.0.1", member.get("host").asText());
      assertEquals("{\"orders\":[0,1]}", member.get("assignment").toString());
      assertEquals(List.of("null", "null"), details.findValuesAsText("committedOffset"));
      assertEquals(
          List.of("1"),
          console.api("/topics/orders/groups?search=" + group).findValuesAsText("members"));
      browser()
          .get("/groups/" + group)
          .expect(200)
          .expectText("&lt;b&gt;client")
          .expectText("orders: 0–1");

      setOffset(console, "/groups/" + group + "/offsets", 0, 1)
          .expect(409)
          .expectText("Stop all its clients");
      console.api("DELETE", "/groups/" + group, "").expect(409).expectText("Stop all its clients");
      assertEquals(List.of(), committed(group));

      String former = "former-" + protocol;
      admin.createTopics(List.of(topic(former, 1))).all().get();
      Await.strictly(() -> console.get("/api/v1/topics/" + former).status() == 200);
      consumer.commitSync(
          Map.of(
              new TopicPartition("orders", 0),
              new OffsetAndMetadata(1),
              new TopicPartition(former, 0),
              new OffsetAndMetadata(0)));
      String offsetsOf = "/groups/" + group + "/offsets?topic=";
      console.api("DELETE", offsetsOf + "orders", "").expect(409).expectText("still subscribes");
      console.api("DELETE", offsetsOf + former, "").expect(200);
      console.api("DELETE", offsetsOf + former, "").expect(404);
      assertEquals(List.of(1L), committed(group));
    }
  }

  @Test
  void offsetResetPreviewComputesNewOffsetsWithoutCommittingThem() throws Exception {
    commit("previewed", "orders", 3, 8);

    assertEquals(List.of("0", "0"), preview("previewed", "to=earliest"));
    assertEquals(List.of("10"), preview("previewed", "to=latest&topic=orders&partitions=1"));
    assertEquals(List.of("7", "7"), preview("previewed", "to=offset&offset=7"));
    assertEquals(List.of("0", "3"), preview("previewed", "to=shift&shiftBy=-5"));
    assertEquals(List.of("10", "10"), preview("previewed", "to=shift&shiftBy=" + Long.MAX_VALUE));
    assertEquals(
        List.of("5", "5"),
        preview(
            "previewed", "to=time&time=" + Instant.ofEpochMilli(FIRST_TIMESTAMP + hours(4) + 1)));
    assertEquals(List.of("10", "10"), preview("previewed", "to=time&time=2999-01-01T00:00"));
    assertEquals(List.of(3L, 8L), committed("previewed"));
  }

  @Test
  void offsetResetCommitsPreviewedOffsetsDespiteNewerConsumerCommits() throws Exception {
    commit("shifted", "orders", 3, 8);
    WebConsoleTestClient browser = browser();
    String page = "/groups/shifted/reset?to=shift&shiftBy=-2";
    Matcher field =
        Pattern.compile("name=\"offsets\" value=\"([^\"]+)\"")
            .matcher(browser.get(page).expect(200).body());
    assertTrue(field.find());
    String offsets = field.group(1).replace("&#34;", "\"");
    commit("shifted", "orders", 9, 9);

    browser
        .submit(page, "/groups/shifted/offsets", Map.of("offsets", offsets))
        .expect(200)
        .expectText("in 2 partitions?");
    assertEquals(List.of(9L, 9L), committed("shifted"));
    browser
        .submit(page, "/groups/shifted/offsets", Map.of("offsets", offsets, "_confirmed", "true"))
        .expect(303);
    assertEquals(List.of(1L, 6L), committed("shifted"));
  }

  @Test
  void invalidResetChangesNothing() throws Exception {
    commit("guarded", "orders", 3, 8);
    String reset = "/api/v1/groups/guarded/reset?";

    console.get(reset + "to=time&time=yesterday").expect(400).expectText("time must be");
    console.get(reset + "to=time&time=1969-12-31T23:59:59.999Z").expect(400);
    console.get(reset + "to=offset").expect(400).expectText("offset is required");
    console.get(reset + "to=latest&partitions=0").expect(400).expectText("Choose the topic");
    console.get(reset + "to=latest&topic=orders&partitions=2").expect(400).expectText("0 to 1");
    setOffset(console, "/groups/guarded/offsets", 0, -1).expect(400);
    console
        .api(
            "POST",
            "/groups/guarded/offsets",
            Map.of("offsets", List.of(offset(0, 1), offset(2, 1))))
        .expect(404)
        .expectText("no partition 2");
    setOffset(console, "/groups/missing/offsets", 0, 1).expect(404);

    assertEquals(List.of(3L, 8L), committed("guarded"));
    assertFalse(groupIds().contains("missing"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/b/reset", "<i>x</i> ?#%2F+é\"", "", ".", "..", "~", "~.", "~a"})
  void groupWithUnusualIdCanBeOpenedAndDeleted(String id) throws Exception {
    commit(id, "orders", 1);
    String url = GroupUrlParameters.of(id, GroupType.CLASSIC).url();

    String list = browser().get("/groups?pageSize=1000").expectText("href=\"" + url + "\"").body();
    assertFalse(list.contains("<i>"), list);
    assertEquals(id, console.api(url).get("id").asText());

    console.api("DELETE", url, "").expect(200);
    assertFalse(groupIds().contains(id));
  }

  @Test
  void shareGroupStartOffsetsAreShownAndReset() throws Exception {
    TopicPartition partition = new TopicPartition("orders", 0);
    admin.alterShareGroupOffsets("shared", Map.of(partition, 7L)).all().get();

    JsonNode details = console.api("/groups/shared");
    assertEquals("SHARE", details.get("type").asText());
    assertEquals(3, details.get("lag").asInt());

    setOffset(console, "/groups/shared/offsets", 0, 2).expect(200);
    var offsets =
        admin
            .listShareGroupOffsets(Map.of("shared", new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo("shared")
            .get();
    assertEquals(2, Objects.requireNonNull(offsets.get(partition)).startOffset());
    console.api("DELETE", "/groups/shared/offsets?topic=orders", "").expect(200);
    assertEquals("[]", console.api("/groups/shared").get("topics").toString());
    console.api("DELETE", "/groups/shared", "").expect(200);
    assertFalse(groupIds().contains("shared"));
  }

  @Test
  void zooKeeperGroupIsSeparateFromKafkaGroupWithSameId() throws Exception {
    commit("legacy", "orders", 9);
    String url = "/groups/legacy?storage=zookeeper";
    String offsetsUrl = "/groups/legacy/offsets?storage=zookeeper";
    ZooKeeper zooKeeper = new ZooKeeper(node.zooKeeperConnect(), 30_000, event -> {});
    try {
      createZnode(zooKeeper, "/consumers/legacy/offsets/orders/0", "4");
      createZnode(zooKeeper, "/consumers/legacy/offsets/orders/junk", "text");
      createZnode(zooKeeper, "/consumers/legacy/owners/orders/0", "legacy_host-1-0");
      createZnode(zooKeeper, "/consumers/legacy/ids/legacy_host-1", "{}");

      JsonNode listed = console.api("/groups?search=legacy");
      assertEquals(List.of("CLASSIC", "ZOOKEEPER"), listed.findValuesAsText("type"));
      assertEquals(List.of("1", "6"), listed.findValuesAsText("lag"));
      assertEquals("[\"legacy_host-1\"]", console.api(url).findValue("consumers").toString());
      assertEquals(List.of(), node.clientOf("bob").api("/groups").findValuesAsText("id"));
      node.clientOf("bob").get("/api/v1" + url).expect(403);
      setOffset(console, offsetsUrl, 0, 1).expect(409);
      console.api("DELETE", offsetsUrl + "&topic=orders", "").expect(409);

      zooKeeper.delete("/consumers/legacy/ids/legacy_host-1", -1);
      console
          .api("POST", offsetsUrl, Map.of("offsets", List.of(offset(0, 1), offset(1, 2))))
          .expect(200);
      assertEquals("1", readZnode(zooKeeper, "/consumers/legacy/offsets/orders/0"));
      assertEquals("2", readZnode(zooKeeper, "/consumers/legacy/offsets/orders/1"));

      console.api("DELETE", offsetsUrl + "&topic=orders", "").expect(200);
      assertNull(zooKeeper.exists("/consumers/legacy/offsets/orders", false));
      console.api("DELETE", "/groups/legacy%2Foffsets?storage=zookeeper", "").expect(404);
      assertNotNull(zooKeeper.exists("/consumers/legacy/offsets", false));
      console.api("DELETE", url, "").expect(200);
      assertNull(zooKeeper.exists("/consumers/legacy", false));
      assertEquals(List.of(9L), committed("legacy"));
    } finally {
      zooKeeper.close();
    }
  }

  @Test
  void describeOnlyUserSeesEstimatedTimeLagAndCannotChangeGroup() throws Exception {
    commit("watched", "orders", 4);
    commit("secret", "orders", 4);
    admin
        .createAcls(
            List.of(
                aliceMayDescribe(ResourceType.GROUP, "watched"),
                aliceMayDescribe(ResourceType.TOPIC, "orders")))
        .all()
        .get();
    WebConsoleTestClient alice = node.clientOf("alice");
    Await.strictly(() -> alice.api("/groups").findValuesAsText("lag").equals(List.of("6")));

    JsonNode partition = alice.api("/groups/watched").at("/partitions/items/0");
    assertTrue(partition.get("lagEstimated").asBoolean());
    double age = (double) (System.currentTimeMillis() - FIRST_TIMESTAMP - hours(4));
    assertEquals(age, partition.get("lagMs").asDouble(), age * 0.01);
    alice.get("/api/v1/groups/secret").expect(403);
    setOffset(alice, "/groups/watched/offsets", 0, 1).expect(403).expectText("ACLs");
    alice.api("DELETE", "/groups/watched", "").expect(403);
    assertEquals(List.of(4L), committed("watched"));
  }

  private static long hours(int hours) {
    return Duration.ofHours(hours).toMillis();
  }

  private static NewTopic topic(String name, int partitions) {
    return new NewTopic(name, partitions, (short) 1);
  }

  private static WebConsoleTestClient browser() {
    return node.client().logIn("admin", "admin-secret");
  }

  private static KafkaProducer<String, String> producer(Map<String, String> overrides) {
    Map<String, Object> config = node.clientConfig();
    config.putAll(overrides);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  /** Commits one offset for each partition of a topic, starting with partition 0. */
  private static void commit(String group, String topic, long... offsets) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    for (int partition = 0; partition < offsets.length; partition++) {
      commits.put(new TopicPartition(topic, partition), new OffsetAndMetadata(offsets[partition]));
    }
    admin.alterConsumerGroupOffsets(group, commits).all().get();
  }

  private static List<Long> committed(String group) throws Exception {
    return admin
        .listConsumerGroupOffsets(group)
        .partitionsToOffsetAndMetadata()
        .get()
        .entrySet()
        .stream()
        .sorted(Comparator.comparingInt(entry -> entry.getKey().partition()))
        .map(entry -> entry.getValue().offset())
        .toList();
  }

  private static List<String> groupIds() throws Exception {
    return admin.listGroups().all().get().stream().map(GroupListing::groupId).toList();
  }

  private static List<String> preview(String group, String query) {
    return console.api("/groups/" + group + "/reset?" + query).findValuesAsText("newOffset");
  }

  private static Map<String, Object> offset(int partition, long offset) {
    return Map.of("topic", "orders", "partition", partition, "offset", offset);
  }

  private static WebConsoleTestClient.Response setOffset(
      WebConsoleTestClient client, String path, int partition, long offset) {
    return client.api("POST", path, Map.of("offsets", List.of(offset(partition, offset))));
  }

  private static AclBinding aliceMayDescribe(ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
  }

  private static void createZnode(ZooKeeper zooKeeper, String path, String data) throws Exception {
    String parent = path.substring(0, path.lastIndexOf('/'));
    if (!parent.isEmpty() && zooKeeper.exists(parent, false) == null) {
      createZnode(zooKeeper, parent, "");
    }
    zooKeeper.create(
        path,
        data.getBytes(StandardCharsets.UTF_8),
        ZooDefs.Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT);
  }

  private static String readZnode(ZooKeeper zooKeeper, String path) throws Exception {
    return new String(zooKeeper.getData(path, false, null), StandardCharsets.UTF_8);
  }
}
