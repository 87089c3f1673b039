package io.castellan.compat.kafka;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import io.castellan.compat.kafka.HeartbeatScript.Member;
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
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that valid and invalid requests from KIP-848 group members get the same responses as on
 * Apache Kafka 4.4.0.
 */
@ExtendWith(LeakCheck.class)
class HeartbeatsSideBySideTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void responsesMatchKafka440() throws Exception {
    Assumptions.assumeTrue(Matrix.isFull());
    try (Workspace workspace = new Workspace("heartbeats");
        Pair stock = Pair.kraft(StockRelease.KAFKA_4_4_0, workspace.directory("stock"), Jvm.LIGHT);
        Pair ours = Pair.castellan(workspace.directory("ours"), List.of())) {
      Transcripts.assertEqual("? ", play(stock), play(ours));
    }
  }

  private static String play(Pair servers) throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      Uuid topic = create(session, "t", 4);
      Waiting.until("a coordinator", LIMIT, () -> hasCoordinator(session));
      HeartbeatScript script = new HeartbeatScript(session);
      List.of("none", "f", "f2", "g", "s", "o").forEach(script::awaitCoordinator);
      wrongForms(script, topic);
      twoMembers(script, topic);
      staticMembers(script);
      offsets(script, session);
      offsetsOfATransaction(script, session, topic);
      return script.told();
    }
  }

  static Uuid create(MessageSession session, String name, int partitionCount) throws IOException {
    CreateTopics.Response created =
        session.ask(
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

  static boolean hasCoordinator(MessageSession session) throws IOException {
    return hasCoordinator(session, 0);
  }

  private static boolean hasCoordinator(MessageSession session, int type) throws IOException {
    FindCoordinator.Response found =
        session.ask(
            ApiKey.FIND_COORDINATOR,
            4,
            new FindCoordinator.Request("", (byte) type, List.of("g")),
            FindCoordinator.Response.class);
    return found != null && found.coordinators().get(0).errorCode() == 0;
  }

  private static void wrongForms(HeartbeatScript script, Uuid topic) {
    List<String> topics = List.of("t");
    script.say("an unknown group", Member.of("none", "m", 3));
    script.say("leaving an unknown group", Member.of("none", "m", -1));
    script.say("an empty group id", Member.of("", "m", 0).reading(topics));
    script.say("a blank group id", Member.of("  ", "m", 0).reading(topics));
    script.say("an empty member id", Member.of("f", "", 0).reading(topics));
    script.say("an invalid negative epoch", Member.of("f", "m", -3).reading(topics));
    script.say("a static leave without an instance id", Member.of("f", "m", -2));
    script.say("an empty instance id", Member.of("f", "m", 0).reading(topics).as(""));
    script.say("a join without required fields", Member.of("f", "m", 0));
    script.say("a join with partitions", Member.of("f", "m", 0).reading(topics).owning(topic, 1));
    script.say("an unknown assignor", Member.of("f", "m", 0).reading(topics).by("best"));
    script.say("an empty assignor", Member.of("f", "m", 0).reading(topics).by(""));
    script.say("an invalid regex", Member.of("f", "m", 0).matching("(["));
    script.say("no topics", Member.of("f", "m", 0).reading(List.of()));
    script.say("an unknown topic", Member.of("f2", "m", 0).reading(List.of("x")));
  }

  private static void twoMembers(HeartbeatScript script, Uuid topic) {
    List<String> topics = List.of("t");
    script.say("the first member joins", Member.of("g", "a", 0).reading(topics));
    script.say("a minimal heartbeat", Member.of("g", "a", 2));
    script.say(
        "a full heartbeat", Member.of("g", "a", 2).reading(topics).owning(topic, 0, 1, 2, 3));
    script.say("a later epoch", Member.of("g", "a", 7));
    script.say("an unknown member", Member.of("g", "z", 1));
    int epoch =
        script
            .say("the first member rejoins", Member.of("g", "a", 0).reading(topics))
            .memberEpoch();
    // Apache Kafka waits a second between assignments. Castellan does not for small groups.
    script.sayUntil(
        "the second member joins",
        Member.of("g", "b", 0).reading(topics),
        answer -> answer.memberEpoch() == epoch + 1);
    script.sayUntil(
        "the first member must revoke two partitions",
        Member.of("g", "a", epoch).reading(topics).owning(topic, 0, 1, 2, 3),
        answer -> {
          var assignment = answer.assignment();
          return assignment != null && assignment.topicPartitions().get(0).partitions().size() == 2;
        });
    script.say("the first member leaves", Member.of("g", "a", -1));
    script.say("a heartbeat after leaving", Member.of("g", "a", 2));
    script.say("the first member leaves again", Member.of("g", "a", -1));
    script.say("the second member leaves", Member.of("g", "b", -1));
  }

  private static void staticMembers(HeartbeatScript script) {
    List<String> topics = List.of("t");
    script.say("a static member", Member.of("s", "a", 0).reading(topics).as("i"));
    script.say(
        "another member with the same instance id", Member.of("s", "b", 0).reading(topics).as("i"));
    script.say("the static member leaves temporarily", Member.of("s", "a", -2).as("i"));
    script.say(
        "the static member rejoins with a new member id",
        Member.of("s", "b", 0).reading(topics).as("i"));
    script.say("a heartbeat with the old member id", Member.of("s", "a", 2).as("i"));
    script.say("a leave with the old member id", Member.of("s", "a", -1).as("i"));
    script.say("an unknown instance", Member.of("s", "a", 2).as("j"));
  }

  private static void offsets(HeartbeatScript script, MessageSession session) throws IOException {
    script.say("a member that commits", Member.of("o", "a", 0).reading(List.of("t")));
    for (int version : List.of(8, 9)) {
      for (String memberId : List.of("a", "z", "")) {
        for (int epoch : List.of(-1, 0, 1, 2, 3)) {
          script.note(
              "commit v" + version + " by '" + memberId + "' at " + epoch,
              commit(session, version, memberId, epoch));
        }
      }
    }
    script.note("fetch without a member id", fetch(session, null, -1));
    script.note("fetch by the member", fetch(session, "a", 2));
    script.note("fetch at a later epoch", fetch(session, "a", 3));
    script.note("fetch by an unknown member", fetch(session, "z", 2));
  }

  /**
   * Commits offsets in a transaction for the member that just committed. Version 6 is the first
   * with member epoch errors.
   */
  private static void offsetsOfATransaction(
      HeartbeatScript script, MessageSession session, Uuid topic) throws IOException {
    Waiting.until("the transaction coordinator", LIMIT, () -> hasCoordinator(session, 1));
    InitProducerId.Response[] producer = new InitProducerId.Response[1];
    Waiting.until(
        "a producer id",
        LIMIT,
        () -> {
          producer[0] =
              session.ask(
                  ApiKey.INIT_PRODUCER_ID,
                  2,
                  new InitProducerId.Request("x", 60_000, -1, (short) -1),
                  InitProducerId.Response.class);
          return producer[0] != null && producer[0].errorCode() == 0;
        });
    long id = producer[0].producerId();
    short producerEpoch = producer[0].producerEpoch();
    Waiting.until(
        "a transaction",
        LIMIT,
        () -> {
          AddOffsetsToTxn.Response added =
              session.ask(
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
        script.note(
            "commit v" + version + " in a transaction at " + epoch,
            commit(session, version, commit));
      }
    }
  }

  private static ErrorCode commit(
      MessageSession session, int version, TxnOffsetCommit.Request request) throws IOException {
    TxnOffsetCommit.Response answer =
        session.ask(ApiKey.TXN_OFFSET_COMMIT, version, request, TxnOffsetCommit.Response.class);
    if (answer == null) {
      throw new IOException("connection closed");
    }
    return ErrorCode.forCode(answer.topics().get(0).partitions().get(0).errorCode());
  }

  private static ErrorCode commit(MessageSession session, int version, String memberId, int epoch)
      throws IOException {
    OffsetCommit.Response answer =
        session.ask(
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
    if (answer == null) {
      throw new IOException("connection closed");
    }
    return ErrorCode.forCode(answer.topics().get(0).partitions().get(0).errorCode());
  }

  private static String fetch(MessageSession session, @Nullable String memberId, int epoch)
      throws IOException {
    OffsetFetch.Response answer =
        session.ask(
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
    if (answer == null) {
      throw new IOException("connection closed");
    }
    return String.valueOf(answer.groups());
  }
}
