package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends a running broker a request for every API and version that it advertises. The broker closes
 * the connection if a handler throws or a response cannot be encoded in the requested version, and
 * that fails the test.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AllApiVersionsTest {
  private static final short INVALID_PARTITIONS = ErrorCode.INVALID_PARTITIONS.code();

  private final AtomicReference<Throwable> laneFailure = new AtomicReference<>();
  private EmbeddedApacheZooKeeper zooKeeper;
  private KafkaBroker broker;
  private RawKafkaClient client;
  private SampleKafkaRequests samples;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    zooKeeper = new EmbeddedApacheZooKeeper(Files.createDirectory(dir.resolve("zk")));
    BrokerConfig config =
        BrokerConfig.of(
            Map.of(
                "broker.id", "0",
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "log.dirs", dir.resolve("kafka").toString(),
                "zookeeper.connect", "127.0.0.1:" + zooKeeper.address().getPort(),
                "offsets.topic.num.partitions", "3",
                "offsets.topic.replication.factor", "1",
                "group.initial.rebalance.delay.ms", "0"));
    broker =
        KafkaBroker.start(
            config,
            ZkBrokerLifecycle.connector(
                transport -> ZkClientConnectionConfig.tcp(transport, List.of(zooKeeper.address()))),
            Clock.SYSTEM,
            (lane, failure) -> laneFailure.set(failure),
            () -> laneFailure.set(new AssertionError("all log directories are offline")));
    client = new RawKafkaClient(broker.address(0));
    List<CreateTopics.Request.CreatableTopic> topics = new ArrayList<>();
    topics.add(topic(SampleKafkaRequests.TOPIC));
    for (int v = 0; v <= ApiKey.DELETE_TOPICS.maxVersion(); v++) {
      topics.add(topic("gone-" + v));
    }
    CreateTopics.Response created =
        client.sendAndReceive(
            CreateTopics.Response.class,
            ApiKey.CREATE_TOPICS,
            7,
            new CreateTopics.Request(topics, 10_000, false));
    Uuid id = created.topics().get(0).topicId();
    assertFalse(id.isZero(), created.toString());
    samples = new SampleKafkaRequests(id);
    findCoordinator();
  }

  private static CreateTopics.Request.CreatableTopic topic(String name) {
    return new CreateTopics.Request.CreatableTopic(name, 2, (short) 1, List.of(), List.of());
  }

  /** Waits until the offsets topic exists and the coordinator has loaded it. */
  private void findCoordinator() throws IOException {
    Await.strictly(
        "the coordinator to load",
        () -> {
          FindCoordinator.Response found =
              client.sendAndReceive(
                  FindCoordinator.Response.class,
                  ApiKey.FIND_COORDINATOR,
                  0,
                  new FindCoordinator.Request(SampleKafkaRequests.GROUP, (byte) 0, List.of()));
          OffsetFetch.Response offsets =
              client.sendAndReceive(
                  OffsetFetch.Response.class,
                  ApiKey.OFFSET_FETCH,
                  5,
                  new OffsetFetch.Request(SampleKafkaRequests.GROUP, List.of(), List.of(), false));
          return found.errorCode() == 0 && offsets.errorCode() == 0;
        });
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    broker.close();
    zooKeeper.close();
    assertEquals(null, laneFailure.get());
  }

  private ApiVersions.Response advertised() throws IOException {
    return client.sendAndReceive(
        ApiVersions.Response.class,
        ApiKey.API_VERSIONS,
        3,
        new ApiVersions.Request("test", "1.0", null, -1));
  }

  Stream<ApiVersions.Response.ApiVersion> served() throws IOException {
    return advertised().apiKeys().stream();
  }

  /**
   * The expected list covers every request sent by clients from 0.8 to 4.4 and by ZooKeeper-mode
   * brokers. It omits the KRaft-only APIs. It also omits Envelope, which ZooKeeper-mode brokers
   * list but never handle, and the telemetry APIs, which need the metrics port.
   */
  @Test
  void advertisesEveryApiThatSupportedClientsUse() throws IOException {
    String expected =
        "0:0-13 1:0-18 2:0-11 3:0-13 4:0-7 5:0-4 6:0-8 7:0-3 8:0-10 9:0-10 10:0-6 "
            + "11:0-9 12:0-4 13:0-5 14:0-5 15:0-6 16:0-5 17:0-1 18:0-5 19:0-7 20:0-6 21:0-2 "
            + "22:0-5 23:0-4 24:0-5 25:0-4 26:0-5 27:0-2 28:0-6 29:0-3 30:0-3 31:0-3 32:0-4 "
            + "33:0-2 34:0-2 35:0-5 36:0-2 37:0-3 38:0-3 39:0-2 40:0-2 41:0-3 42:0-3 43:0-2 "
            + "44:0-1 45:0-1 46:0-0 47:0-0 48:0-1 49:0-1 50:0-0 51:0-0 56:0-3 57:0-2 60:0-2 "
            + "61:0-0 65:0-0 66:0-2 67:0-0 68:0-1 69:0-1 74:0-1 75:0-0 76:1-1 77:1-1 78:1-2 "
            + "79:1-2 83:0-0 84:0-0 85:0-1 86:0-0 87:0-1 88:0-1 89:0-1 90:0-1 91:0-0 92:0-0 "
            + "93:0-0";

    assertEquals(
        expected,
        served()
            .map(api -> api.apiKey() + ":" + api.minVersion() + "-" + api.maxVersion())
            .collect(Collectors.joining(" ")));
  }

  @ParameterizedTest
  @MethodSource("served")
  void handlesEveryAdvertisedVersion(ApiVersions.Response.ApiVersion advertised)
      throws IOException {
    ApiKey api = Objects.requireNonNull(ApiKey.forId(advertised.apiKey()));
    for (int version = advertised.minVersion(); version <= advertised.maxVersion(); version++) {
      List<? extends Record> requests = samples.of(api, version);
      assertFalse(requests.isEmpty(), api + ": no sample request");
      for (Record request : requests) {
        try {
          client.receive(api, version, client.send(api, version, request));
        } catch (IOException | AssertionError | RuntimeException e) {
          client.close();
          client = new RawKafkaClient(broker.address(0));
          throw new AssertionError(api + " v" + version + " " + request, e);
        }
      }
    }
    assertEquals(null, laneFailure.get());
  }

  static IntStream generationsOfClients() {
    return IntStream.rangeClosed(0, ApiKey.OFFSET_FETCH.maxVersion());
  }

  /**
   * Runs the requests of a consumer's lifecycle. Each API is sent at the given version, or at its
   * own latest version if that is lower.
   */
  @ParameterizedTest
  @MethodSource("generationsOfClients")
  void groupMemberLifecycleWorksInEveryVersion(int version) throws IOException {
    String group = "life-" + version;
    String member = join(group, version);

    SyncGroup.Response synced =
        sendAndReceive(
            SyncGroup.Response.class,
            ApiKey.SYNC_GROUP,
            version,
            new SyncGroup.Request(
                group,
                1,
                member,
                null,
                "consumer",
                "range",
                List.of(
                    new SyncGroup.Request.Assignment(member, Bytes.wrap(new byte[] {1, 2, 3})))));
    assertEquals(0, synced.errorCode());
    assertEquals(Bytes.wrap(new byte[] {1, 2, 3}), synced.assignment());

    Heartbeat.Response heartbeat =
        sendAndReceive(
            Heartbeat.Response.class,
            ApiKey.HEARTBEAT,
            version,
            new Heartbeat.Request(group, 1, member, null));
    assertEquals(0, heartbeat.errorCode());

    OffsetCommit.Response committed =
        sendAndReceive(
            OffsetCommit.Response.class,
            ApiKey.OFFSET_COMMIT,
            version,
            samples.commit(group, 1, member));
    assertEquals(0, committed.topics().get(0).partitions().get(0).errorCode());

    OffsetFetch.Response fetched =
        sendAndReceive(
            OffsetFetch.Response.class,
            ApiKey.OFFSET_FETCH,
            version,
            new OffsetFetch.Request(
                group,
                version < 2
                    ? List.of(new OffsetFetch.Request.Topic(SampleKafkaRequests.TOPIC, List.of(0)))
                    : null,
                List.of(new OffsetFetch.Request.Group(group, null, -1, null)),
                true));
    assertEquals(1, version < 8 ? offset(fetched) : groupOffset(fetched));

    DescribeGroups.Response described =
        sendAndReceive(
            DescribeGroups.Response.class,
            ApiKey.DESCRIBE_GROUPS,
            version,
            new DescribeGroups.Request(List.of(group), true));
    assertEquals("Stable", described.groups().get(0).groupState());
    assertEquals(
        synced.assignment(), described.groups().get(0).members().get(0).memberAssignment());

    ListGroups.Response listed =
        sendAndReceive(
            ListGroups.Response.class,
            ApiKey.LIST_GROUPS,
            version,
            new ListGroups.Request(List.of(), List.of()));
    assertTrue(listed.groups().stream().anyMatch(g -> g.groupId().equals(group)));

    LeaveGroup.Response left =
        sendAndReceive(
            LeaveGroup.Response.class,
            ApiKey.LEAVE_GROUP,
            version,
            new LeaveGroup.Request(
                group, member, List.of(new LeaveGroup.Request.MemberIdentity(member, null, null))));
    assertEquals(0, left.errorCode());
    assertTrue(left.members().stream().allMatch(m -> m.errorCode() == 0));
  }

  private String join(String group, int version) throws IOException {
    JoinGroup.Response joined =
        sendAndReceive(
            JoinGroup.Response.class,
            ApiKey.JOIN_GROUP,
            version,
            SampleKafkaRequests.join(group, 10_000, "", "consumer"));
    if (joined.errorCode() == ErrorCode.MEMBER_ID_REQUIRED.code()) {
      assertTrue(version >= 4);
      joined =
          sendAndReceive(
              JoinGroup.Response.class,
              ApiKey.JOIN_GROUP,
              version,
              SampleKafkaRequests.join(group, 10_000, joined.memberId(), "consumer"));
    }
    assertEquals(0, joined.errorCode());
    assertEquals(1, joined.generationId());
    assertEquals("range", joined.protocolName());
    assertEquals(joined.memberId(), joined.leader());
    assertEquals(1, joined.members().size());
    return joined.memberId();
  }

  private static long offset(OffsetFetch.Response fetched) {
    return fetched.topics().get(0).partitions().get(0).committedOffset();
  }

  private static long groupOffset(OffsetFetch.Response fetched) {
    return fetched.groups().get(0).topics().get(0).partitions().get(0).committedOffset();
  }

  private <R extends Record> R sendAndReceive(
      Class<R> type, ApiKey api, int version, Record request) throws IOException {
    int minVersion = api == ApiKey.OFFSET_COMMIT || api == ApiKey.OFFSET_FETCH ? 1 : 0;
    return client.sendAndReceive(
        type, api, Math.max(minVersion, Math.min(version, api.maxVersion())), request);
  }

  /**
   * A Produce request with acks=0 gets no response in any version, and the next request on the
   * connection still gets its own response.
   */
  @ParameterizedTest
  @MethodSource("generationsOfClients")
  void produceWithAcksZeroGetsNoResponse(int version) throws IOException {
    Produce.Request unacknowledged =
        new Produce.Request(
            null,
            (short) 0,
            1000,
            List.of(
                new Produce.Request.TopicProduceData(
                    SampleKafkaRequests.TOPIC,
                    samples.topicId(),
                    List.of(
                        new Produce.Request.PartitionProduceData(
                            0, SampleKafkaRequests.batch(version))))));
    client.send(ApiKey.PRODUCE, Math.max(3, version), unacknowledged);
    assertEquals(0, advertised().errorCode());
  }

  /**
   * A string with invalid UTF-8 must be rejected on arrival. If it were accepted, encoding it again
   * later could throw on a lane and stop the broker.
   */
  @Test
  void invalidUtf8StringClosesOnlyItsConnection() throws IOException {
    String garbled = "\1".repeat(Short.MAX_VALUE);
    for (Record request :
        List.of(samples.commit(garbled, -1), samples.commit("group", -1, garbled))) {
      try (RawKafkaClient other = new RawKafkaClient(broker.address(0))) {
        other.sendInvalidUtf8(ApiKey.OFFSET_COMMIT, 2, "client", request);
      }
    }
    try (RawKafkaClient other = new RawKafkaClient(broker.address(0))) {
      other.sendInvalidUtf8(ApiKey.OFFSET_COMMIT, 2, garbled, samples.commit("group", -1));
    }
    assertStillServing();
  }

  @Test
  void rejectsJoinGroupWhoseGroupInstanceIdIsTooLong() throws IOException {
    JoinGroup.Request longest =
        new JoinGroup.Request(
            "g",
            10_000,
            10_000,
            "",
            "i".repeat(Short.MAX_VALUE),
            "consumer",
            List.of(new JoinGroup.Request.Protocol("range", Bytes.EMPTY)),
            null);
    JoinGroup.Response joined =
        client.sendAndReceive(JoinGroup.Response.class, ApiKey.JOIN_GROUP, 5, longest);
    assertEquals(ErrorCode.INVALID_REQUEST.code(), joined.errorCode());
    assertStillServing();
  }

  @Test
  void rejectsExcessivePartitionCountsAndKeepsServing() throws IOException {
    List<CreateTopics.Request.CreatableTopic> topics = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      topics.add(
          new CreateTopics.Request.CreatableTopic(
              "huge-" + i, i == 0 ? Integer.MAX_VALUE : 60_000, (short) 1, List.of(), List.of()));
    }
    CreateTopics.Response created =
        client.sendAndReceive(
            CreateTopics.Response.class,
            ApiKey.CREATE_TOPICS,
            7,
            new CreateTopics.Request(topics, 1000, true));
    assertEquals(
        19, created.topics().stream().filter(t -> t.errorCode() == INVALID_PARTITIONS).count());
    CreatePartitions.Response added =
        client.sendAndReceive(
            CreatePartitions.Response.class,
            ApiKey.CREATE_PARTITIONS,
            3,
            new CreatePartitions.Request(
                List.of(
                    new CreatePartitions.Request.Topic(
                        SampleKafkaRequests.TOPIC, Integer.MAX_VALUE, null)),
                1000,
                false));
    assertEquals(INVALID_PARTITIONS, added.results().get(0).errorCode());
    assertStillServing();
  }

  private void assertStillServing() throws IOException {
    assertEquals(0, advertised().errorCode());
    assertEquals(
        0,
        client
            .sendAndReceive(
                OffsetFetch.Response.class,
                ApiKey.OFFSET_FETCH,
                5,
                new OffsetFetch.Request(SampleKafkaRequests.GROUP, List.of(), List.of(), false))
            .errorCode());
    assertEquals(null, laneFailure.get());
  }
}
