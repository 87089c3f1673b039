package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.kafka.RecordingConsumerGroupHeartbeatClient.Member;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AddOffsetsToTxn;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that valid and invalid requests from KIP-848 group members get the same responses as on
 * Apache Kafka 4.4.0.
 */
@ExtendWith(ProcessLeakCheck.class)
class ConsumerGroupHeartbeatParityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  @FullMatrix
  void responsesMatchApacheKafka44() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("heartbeats");
        SingleBroker apache =
            SingleBroker.kraft(
                ApacheRelease.KAFKA_4_4_0,
                workspace.directory("apache"),
                JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
        SingleBroker castellan =
            SingleBroker.castellan(workspace.directory("castellan"), List.of())) {
      CliTranscriptAssertions.assertEqual("? ", runScenarios(apache), runScenarios(castellan));
    }
  }

  private static String runScenarios(SingleBroker servers) throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      Uuid topic = createTopic(connection, "t", 4);
      Await.until("a coordinator", TIMEOUT, () -> hasCoordinator(connection));
      RecordingConsumerGroupHeartbeatClient recorder =
          new RecordingConsumerGroupHeartbeatClient(connection);
      List.of("none", "f", "f2", "g", "s", "o").forEach(recorder::awaitCoordinator);
      invalidRequests(recorder, topic);
      twoMembers(recorder, topic);
      staticMembers(recorder);
      offsets(recorder, connection);
      transactionalOffsets(recorder, connection, topic);
      return recorder.transcript();
    }
  }

  static Uuid createTopic(RawKafkaConnection connection, String name, int partitionCount)
      throws IOException {
    CreateTopics.Response created =
        connection.sendAndReceive(
            ApiKey.CREATE_TOPICS,
            7,
            new CreateTopics.Request(
                List.of(
                    new CreateTopics.Request.CreatableTopic(
                        name, partitionCount, (short) 1, List.of(), List.of())),
                60_000,
                false),
            CreateTopics.Response.class);
    if (created == null) {
      throw new IOException("connection closed");
    }
    return created.topics().get(0).topicId();
  }

  static boolean hasCoordinator(RawKafkaConnection connection) throws IOException {
    return hasCoordinator(connection, 0);
  }

  private static boolean hasCoordinator(RawKafkaConnection connection, int type)
      throws IOException {
    FindCoordinator.Response found =
        connection.sendAndReceive(
            ApiKey.FIND_COORDINATOR,
            4,
            new FindCoordinator.Request("", (byte) type, List.of("g")),
            FindCoordinator.Response.class);
    return found != null && found.coordinators().get(0).errorCode() == 0;
  }

  private static void invalidRequests(RecordingConsumerGroupHeartbeatClient recorder, Uuid topic) {
    List<String> topics = List.of("t");
    recorder.heartbeat("an unknown group", Member.of("none", "m", 3));
    recorder.heartbeat("leaving an unknown group", Member.of("none", "m", -1));
    recorder.heartbeat("an empty group id", Member.of("", "m", 0).subscribedTo(topics));
    recorder.heartbeat("a blank group id", Member.of("  ", "m", 0).subscribedTo(topics));
    recorder.heartbeat("an empty member id", Member.of("f", "", 0).subscribedTo(topics));
    recorder.heartbeat("an invalid negative epoch", Member.of("f", "m", -3).subscribedTo(topics));
    recorder.heartbeat("a static leave without an instance id", Member.of("f", "m", -2));
    recorder.heartbeat(
        "an empty instance id", Member.of("f", "m", 0).subscribedTo(topics).withInstanceId(""));
    recorder.heartbeat("a join without required fields", Member.of("f", "m", 0));
    recorder.heartbeat(
        "a join with partitions", Member.of("f", "m", 0).subscribedTo(topics).owning(topic, 1));
    recorder.heartbeat(
        "an unknown assignor", Member.of("f", "m", 0).subscribedTo(topics).withAssignor("best"));
    recorder.heartbeat(
        "an empty assignor", Member.of("f", "m", 0).subscribedTo(topics).withAssignor(""));
    recorder.heartbeat("an invalid regex", Member.of("f", "m", 0).subscribedToPattern("(["));
    recorder.heartbeat("no topics", Member.of("f", "m", 0).subscribedTo(List.of()));
    recorder.heartbeat("an unknown topic", Member.of("f2", "m", 0).subscribedTo(List.of("x")));
  }

  private static void twoMembers(RecordingConsumerGroupHeartbeatClient recorder, Uuid topic) {
    List<String> topics = List.of("t");
    recorder.heartbeat("the first member joins", Member.of("g", "a", 0).subscribedTo(topics));
    recorder.heartbeat("a minimal heartbeat", Member.of("g", "a", 2));
    recorder.heartbeat(
        "a full heartbeat", Member.of("g", "a", 2).subscribedTo(topics).owning(topic, 0, 1, 2, 3));
    recorder.heartbeat("a later epoch", Member.of("g", "a", 7));
    recorder.heartbeat("an unknown member", Member.of("g", "z", 1));
    int epoch =
        recorder
            .heartbeat("the first member rejoins", Member.of("g", "a", 0).subscribedTo(topics))
            .memberEpoch();
    // Repeat the heartbeat until the member epoch advances. Apache Kafka waits a second between
    // computing assignments, whereas Castellan assigns small groups immediately.
    recorder.heartbeatUntil(
        "the second member joins",
        Member.of("g", "b", 0).subscribedTo(topics),
        response -> response.memberEpoch() == epoch + 1);
    recorder.heartbeatUntil(
        "the first member must revoke two partitions",
        Member.of("g", "a", epoch).subscribedTo(topics).owning(topic, 0, 1, 2, 3),
        response -> {
          var assignment = response.assignment();
          return assignment != null && assignment.topicPartitions().get(0).partitions().size() == 2;
        });
    recorder.heartbeat("the first member leaves", Member.of("g", "a", -1));
    recorder.heartbeat("a heartbeat after leaving", Member.of("g", "a", 2));
    recorder.heartbeat("the first member leaves again", Member.of("g", "a", -1));
    recorder.heartbeat("the second member leaves", Member.of("g", "b", -1));
  }

  private static void staticMembers(RecordingConsumerGroupHeartbeatClient recorder) {
    List<String> topics = List.of("t");
    recorder.heartbeat(
        "a static member", Member.of("s", "a", 0).subscribedTo(topics).withInstanceId("i"));
    recorder.heartbeat(
        "another member with the same instance id",
        Member.of("s", "b", 0).subscribedTo(topics).withInstanceId("i"));
    recorder.heartbeat(
        "the static member leaves temporarily", Member.of("s", "a", -2).withInstanceId("i"));
    recorder.heartbeat(
        "the static member rejoins with a new member id",
        Member.of("s", "b", 0).subscribedTo(topics).withInstanceId("i"));
    recorder.heartbeat(
        "a heartbeat with the old member id", Member.of("s", "a", 2).withInstanceId("i"));
    recorder.heartbeat(
        "a leave with the old member id", Member.of("s", "a", -1).withInstanceId("i"));
    recorder.heartbeat("an unknown instance", Member.of("s", "a", 2).withInstanceId("j"));
  }

  private static void offsets(
      RecordingConsumerGroupHeartbeatClient recorder, RawKafkaConnection connection)
      throws IOException {
    recorder.heartbeat("a member that commits", Member.of("o", "a", 0).subscribedTo(List.of("t")));
    for (int version : List.of(8, 9)) {
      for (String memberId : List.of("a", "z", "")) {
        for (int epoch : List.of(-1, 0, 1, 2, 3)) {
          recorder.recordOther(
              "commit v" + version + " by '" + memberId + "' at " + epoch,
              commit(connection, version, memberId, epoch));
        }
      }
    }
    recorder.recordOther("fetch without a member id", fetch(connection, null, -1));
    recorder.recordOther("fetch by the member", fetch(connection, "a", 2));
    recorder.recordOther("fetch at a later epoch", fetch(connection, "a", 3));
    recorder.recordOther("fetch by an unknown member", fetch(connection, "z", 2));
  }

  /**
   * Sends TxnOffsetCommit requests with several member epochs for one member of a KIP-848 group.
   * TxnOffsetCommit v6 is the first version that returns member epoch errors.
   */
  private static void transactionalOffsets(
      RecordingConsumerGroupHeartbeatClient recorder, RawKafkaConnection connection, Uuid topic)
      throws IOException {
    Await.until("the transaction coordinator", TIMEOUT, () -> hasCoordinator(connection, 1));
    InitProducerId.Response[] producer = new InitProducerId.Response[1];
    Await.until(
        "a producer id",
        TIMEOUT,
        () -> {
          producer[0] =
              connection.sendAndReceive(
                  ApiKey.INIT_PRODUCER_ID,
                  2,
                  new InitProducerId.Request("x", 60_000, -1, (short) -1),
                  InitProducerId.Response.class);
          return producer[0] != null && producer[0].errorCode() == 0;
        });
    long id = producer[0].producerId();
    short producerEpoch = producer[0].producerEpoch();
    Await.until(
        "a transaction",
        TIMEOUT,
        () -> {
          AddOffsetsToTxn.Response added =
              connection.sendAndReceive(
                  ApiKey.ADD_OFFSETS_TO_TXN,
                  3,
                  new AddOffsetsToTxn.Request("x", id, producerEpoch, "o"),
                  AddOffsetsToTxn.Response.class);
          return added != null && added.errorCode() == 0;
        });
    for (int version : List.of(4, 6)) {
      for (int epoch : List.of(1, 2, 3)) {
        TxnOffsetCommit.Request commit =
            new TxnOffsetCommit.Request(
                "x",
                "o",
                id,
                producerEpoch,
                epoch,
                "a",
                null,
                List.of(
                    new TxnOffsetCommit.Request.Topic(
                        "t", topic, List.of(new TxnOffsetCommit.Request.Partition(0, 5, -1, "")))));
        recorder.recordOther(
            "commit v" + version + " in a transaction at " + epoch,
            commit(connection, version, commit));
      }
    }
  }

  private static ErrorCode commit(
      RawKafkaConnection connection, int version, TxnOffsetCommit.Request request)
      throws IOException {
    TxnOffsetCommit.Response response =
        connection.sendAndReceive(
            ApiKey.TXN_OFFSET_COMMIT, version, request, TxnOffsetCommit.Response.class);
    if (response == null) {
      throw new IOException("connection closed");
    }
    return ErrorCode.forCode(response.topics().get(0).partitions().get(0).errorCode());
  }

  private static ErrorCode commit(
      RawKafkaConnection connection, int version, String memberId, int epoch) throws IOException {
    OffsetCommit.Response response =
        connection.sendAndReceive(
            ApiKey.OFFSET_COMMIT,
            version,
            new OffsetCommit.Request(
                "o",
                epoch,
                memberId,
                null,
                -1,
                List.of(
                    new OffsetCommit.Request.Topic(
                        "t",
                        Uuid.ZERO,
                        List.of(new OffsetCommit.Request.Partition(0, 5, -1, -1, ""))))),
            OffsetCommit.Response.class);
    if (response == null) {
      throw new IOException("connection closed");
    }
    return ErrorCode.forCode(response.topics().get(0).partitions().get(0).errorCode());
  }

  private static String fetch(RawKafkaConnection connection, @Nullable String memberId, int epoch)
      throws IOException {
    OffsetFetch.Response response =
        connection.sendAndReceive(
            ApiKey.OFFSET_FETCH,
            9,
            new OffsetFetch.Request(
                "",
                List.of(),
                List.of(
                    new OffsetFetch.Request.Group(
                        "o",
                        memberId,
                        epoch,
                        List.of(new OffsetFetch.Request.Topics("t", Uuid.ZERO, List.of(0))))),
                false),
            OffsetFetch.Response.class);
    if (response == null) {
      throw new IOException("connection closed");
    }
    return String.valueOf(response.groups());
  }
}
