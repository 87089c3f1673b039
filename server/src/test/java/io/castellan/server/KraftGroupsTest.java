package io.castellan.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.broker.RawKafkaClient;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the group coordinator of a KRaft broker tells clients, above all when it refuses them. */
@Tag("slow")
final class KraftGroupsTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final int SESSION_MS = 60_000;

  /** Version 0: the topic t, and no user data. */
  private static final Bytes SUBSCRIPTION =
      Bytes.wrap(new byte[] {0, 0, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 0});

  /** Version 0: no partitions, and one byte of user data. */
  private static final Bytes CUSTOM_ASSIGNMENT =
      Bytes.wrap(new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 7});

  private static KraftTestCluster cluster;
  private static Admin admin;
  private static RawKafkaClient client;
  private static Uuid topicId;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new KraftTestCluster(directory, 1);
    cluster.define(
        1,
        KraftTestCluster.COMBINED,
        Map.of(
            KraftConfig.QUORUM_TYPE,
            "raft",
            "offsets.topic.replication.factor",
            "1",
            "offsets.topic.num.partitions",
            "1",
            "group.initial.rebalance.delay.ms",
            "0",
            "group.consumer.assignment.interval.ms",
            "0"));
    cluster.start(1);
    admin = cluster.admin();
    var id = admin.createTopics(List.of(new NewTopic("t", 2, (short) 1))).topicId("t").get();
    topicId = new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    commit("stopped");
    String[] address = cluster.bootstrapServers().split(":", 2);
    client = new RawKafkaClient(new InetSocketAddress(address[0], Integer.parseInt(address[1])));
  }

  @AfterAll
  static void stop() throws IOException {
    client.close();
    admin.close();
    cluster.close();
  }

  @Test
  void describesPartitionsThatAMemberHasYetToRevoke() throws Exception {
    int epoch = join("revoking", "a", null).memberEpoch();
    join("revoking", "b", null);
    assertEquals(
        1,
        requireNonNull(heartbeat("revoking", "a", epoch).assignment())
            .topicPartitions()
            .get(0)
            .partitions()
            .size());

    assertEquals(
        List.of(2, 0),
        describe("revoking").members().stream()
            .map(member -> member.assignment().topicPartitions().size())
            .toList());
  }

  @Test
  void authorizedOperationsIncludeConfigs() throws Exception {
    join("operations", "a", null);
    for (String group : List.of("operations", "stopped")) {
      assertEquals(
          Set.of(
              AclOperation.READ,
              AclOperation.DESCRIBE,
              AclOperation.DELETE,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS),
          describe(group).authorizedOperations());
    }
  }

  @Test
  void regexBumpsTheEpochOnceItMatches() throws Exception {
    assertEquals(1, join("regex", "a", "t.*").memberEpoch());
    Await.until(
        "the match",
        Duration.ofSeconds(30),
        () -> describe("regex").groupEpoch().orElseThrow() > 1);
    assertEquals(2, heartbeat("regex", "a", 1).memberEpoch());
  }

  @Test
  void refusedUpgradeNamesItsCause() throws Exception {
    createClassic("connect", "connect", SUBSCRIPTION, Bytes.EMPTY);
    createClassic("malformed", "consumer", Bytes.EMPTY, Bytes.EMPTY);
    createClassic("custom", "consumer", SUBSCRIPTION, CUSTOM_ASSIGNMENT);

    assertUpgradeRefused("connect", "the group does not use the consumer embedded protocol.");
    assertUpgradeRefused("malformed", "the embedded consumer protocol is malformed.");
    assertUpgradeRefused(
        "custom",
        "an unsupported custom assignor is in use. Please refer to the documentation or switch"
            + " to a default assignor before re-attempting the upgrade.");
  }

  @Test
  void heartbeatTellsAMissingGroupFromOneOfAnotherType() throws Exception {
    assertEquals("Consumer group none not found.", heartbeat("none", "a", 1).errorMessage());
    assertEquals("Group none not found.", heartbeat("none", "a", -1).errorMessage());
    assertEquals(
        "Group stopped is not a consumer group.", heartbeat("stopped", "a", 1).errorMessage());
  }

  @Test
  void classicMemberOfAConsumerGroupIsValidatedBeforeItGetsAnId() throws Exception {
    join("mixed", "a", null);
    assertError(
        ErrorCode.INVALID_SESSION_TIMEOUT,
        joinClassic(9, "mixed", 1, "consumer", SUBSCRIPTION).errorCode());
    assertError(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
        joinClassic(9, "mixed", SESSION_MS, "connect", SUBSCRIPTION).errorCode());
    assertError(
        ErrorCode.MEMBER_ID_REQUIRED,
        joinClassic(9, "mixed", SESSION_MS, "consumer", Bytes.EMPTY).errorCode());
  }

  @Test
  void metadataTooLargeForTheLogIsRefusedAsSuch() throws Exception {
    Bytes large = Bytes.wrap(new byte[1_100_000]);
    assertError(
        ErrorCode.MESSAGE_TOO_LARGE, createClassic("large", "consumer", SUBSCRIPTION, large));
    join("large-mixed", "a", null);
    assertError(
        ErrorCode.MESSAGE_TOO_LARGE,
        joinClassic(3, "large-mixed", SESSION_MS, "consumer", large).errorCode());
  }

  @Test
  void shareGroupLeavesAStoppedGroupItsOffsets() throws Exception {
    assertError(ErrorCode.GROUP_ID_NOT_FOUND, joinShare("stopped"));
    commit("stopped");
  }

  @Test
  void shareGroupHasNoCommittedOffsets() throws Exception {
    assertError(ErrorCode.NONE, joinShare("share"));
    assertEquals(
        Map.of(), admin.listConsumerGroupOffsets("share").partitionsToOffsetAndMetadata().get());
    assertError(ErrorCode.GROUP_ID_NOT_FOUND, deleteOffset("share").errorCode());
  }

  @Test
  void emptyGroupIdIsInvalidUnlessItHasOffsets() throws Exception {
    var request = new ConsumerGroupDescribe.Request(List.of(""), false);
    assertError(
        ErrorCode.INVALID_GROUP_ID,
        client
            .sendAndReceive(
                ConsumerGroupDescribe.Response.class, ApiKey.CONSUMER_GROUP_DESCRIBE, 1, request)
            .groups()
            .get(0)
            .errorCode());
    commit("");
    assertEquals(GroupState.EMPTY, describe("").groupState());
  }

  @Test
  void commitToAMissingGroupSaysSoFromVersion9() throws Exception {
    var request =
        new OffsetCommit.Request(
            "none",
            1,
            "a",
            null,
            -1,
            List.of(
                new OffsetCommit.Request.Topic(
                    "t", topicId, List.of(new OffsetCommit.Request.Partition(0, 5, -1, -1, "")))));
    for (int version = 8; version <= 10; version++) {
      var response =
          client.sendAndReceive(
              OffsetCommit.Response.class, ApiKey.OFFSET_COMMIT, version, request);
      assertError(
          version < 9 ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.GROUP_ID_NOT_FOUND,
          response.topics().get(0).partitions().get(0).errorCode());
    }
  }

  @Test
  void offsetFetchListsRefusedTopicsLast() throws Exception {
    Uuid unknown = new Uuid(7, 7);
    var topics =
        List.of(
            new OffsetFetch.Request.Topics("", unknown, List.of(0)),
            new OffsetFetch.Request.Topics("", topicId, List.of(0)));
    var request =
        new OffsetFetch.Request(
            "", null, List.of(new OffsetFetch.Request.Group("stopped", null, -1, topics)), false);
    var response =
        client.sendAndReceive(OffsetFetch.Response.class, ApiKey.OFFSET_FETCH, 10, request);
    assertEquals(
        List.of(topicId, unknown),
        response.groups().get(0).topics().stream().map(topic -> topic.topicId()).toList());
  }

  @Test
  void consumersWithUnknownSubscriptionsCountAsSubscribed() throws Exception {
    createClassic("opaque", "consumer", Bytes.EMPTY, Bytes.EMPTY);
    createClassic("workers", "connect", Bytes.EMPTY, Bytes.EMPTY);
    assertError(
        ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
        deleteOffset("opaque").topics().get(0).partitions().get(0).errorCode());
    assertError(ErrorCode.NON_EMPTY_GROUP, deleteOffset("workers").errorCode());
  }

  @Test
  void groupOutlivesItsLastOffset() throws Exception {
    commit("emptied");
    admin.deleteConsumerGroupOffsets("emptied", Set.of(T0)).all().get();
    assertEquals(GroupState.EMPTY, describe("emptied").groupState());
  }

  private static void assertError(ErrorCode expected, short code) {
    assertEquals(expected, ErrorCode.forCode(code));
  }

  private static void assertUpgradeRefused(String group, String cause) throws IOException {
    assertEquals(
        "Cannot upgrade classic group " + group + " to consumer group because " + cause,
        join(group, "a", null).errorMessage());
  }

  private static void commit(String group) throws Exception {
    admin.alterConsumerGroupOffsets(group, Map.of(T0, new OffsetAndMetadata(1))).all().get();
  }

  private static ConsumerGroupDescription describe(String group) throws Exception {
    var options = new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true);
    return requireNonNull(
        admin.describeConsumerGroups(List.of(group), options).all().get().get(group));
  }

  private static ConsumerGroupHeartbeat.Response join(
      String group, String member, @Nullable String regex) throws IOException {
    List<String> topics = regex == null ? List.of("t") : null;
    return send(
        new ConsumerGroupHeartbeat.Request(
            group, member, 0, null, null, SESSION_MS, topics, regex, null, List.of()));
  }

  private static ConsumerGroupHeartbeat.Response heartbeat(String group, String member, int epoch)
      throws IOException {
    return send(
        new ConsumerGroupHeartbeat.Request(
            group, member, epoch, null, null, -1, null, null, null, null));
  }

  private static ConsumerGroupHeartbeat.Response send(ConsumerGroupHeartbeat.Request request)
      throws IOException {
    return client.sendAndReceive(
        ConsumerGroupHeartbeat.Response.class, ApiKey.CONSUMER_GROUP_HEARTBEAT, 1, request);
  }

  private static short joinShare(String group) throws IOException {
    var request = new ShareGroupHeartbeat.Request(group, "a", 0, null, List.of("absent"));
    return client
        .sendAndReceive(
            ShareGroupHeartbeat.Response.class, ApiKey.SHARE_GROUP_HEARTBEAT, 1, request)
        .errorCode();
  }

  private static JoinGroup.Response joinClassic(
      int version, String group, int sessionMs, String type, Bytes metadata) throws IOException {
    var protocols = List.of(new JoinGroup.Request.Protocol("range", metadata));
    var request =
        new JoinGroup.Request(group, sessionMs, sessionMs, "", null, type, protocols, null);
    return client.sendAndReceive(JoinGroup.Response.class, ApiKey.JOIN_GROUP, version, request);
  }

  /** Creates a classic group with one member, and returns the error of its SyncGroup request. */
  private static short createClassic(String group, String type, Bytes metadata, Bytes assignment)
      throws IOException {
    String member = joinClassic(3, group, SESSION_MS, type, metadata).memberId();
    var assignments = List.of(new SyncGroup.Request.Assignment(member, assignment));
    var request = new SyncGroup.Request(group, 1, member, null, type, "range", assignments);
    return client
        .sendAndReceive(SyncGroup.Response.class, ApiKey.SYNC_GROUP, 5, request)
        .errorCode();
  }

  private static OffsetDelete.Response deleteOffset(String group) throws IOException {
    var topic = new OffsetDelete.Request.Topic("t", List.of(new OffsetDelete.Request.Partition(0)));
    return client.sendAndReceive(
        OffsetDelete.Response.class,
        ApiKey.OFFSET_DELETE,
        0,
        new OffsetDelete.Request(group, List.of(topic)));
  }
}
