package io.castellan.compat.kafka;

import static io.castellan.compat.kafka.StreamsScript.activeCount;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import io.castellan.compat.kafka.StreamsScript.Member;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Topology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that valid and invalid requests from streams group members (KIP-1071) get the same
 * responses as on Apache Kafka 4.4.0.
 */
@ExtendWith(LeakCheck.class)
class StreamsSideBySideTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void responsesMatchKafka440() throws Exception {
    Assumptions.assumeTrue(Matrix.isFull());
    try (Workspace workspace = new Workspace("streams-heartbeats");
        Pair stock = Pair.kraft(StockRelease.KAFKA_4_4_0, workspace.directory("stock"), Jvm.LIGHT);
        Pair ours = Pair.castellan(workspace.directory("ours"), List.of())) {
      Transcripts.assertEqual("? ", play(stock), play(ours));
    }
  }

  private static String play(Pair servers) throws IOException {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      HeartbeatsSideBySideTest.create(session, "text", 2);
      HeartbeatsSideBySideTest.create(session, "more", 3);
      Waiting.until("a coordinator", LIMIT, () -> HeartbeatsSideBySideTest.hasCoordinator(session));
      StreamsScript script = new StreamsScript(session);
      List.of("none", "f", "g", "s", "x", "u").forEach(script::awaitCoordinator);
      wrongForms(script);
      topics(script);
      twoMembers(script);
      staticMembers(script);
      return script.told();
    }
  }

  /** Returns a word count topology that reads a topic, repartitions by word and counts. */
  private static Topology wordCount(int epoch, String source, String prefix) {
    TopicInfo byWord = new TopicInfo(prefix + "-by-word", 0, (short) 0, List.of());
    TopicInfo counts = new TopicInfo(prefix + "-counts", 0, (short) 0, List.of());
    return new Topology(
        epoch,
        List.of(
            new Subtopology(
                "0",
                List.of(source),
                List.of(),
                List.of(),
                List.of(byWord.name()),
                List.of(),
                List.of()),
            new Subtopology(
                "1",
                List.of(),
                List.of(),
                List.of(counts),
                List.of(),
                List.of(byWord),
                List.of())));
  }

  /** Returns a topology that joins two topics with different partition counts. */
  private static Topology join() {
    return new Topology(
        0,
        List.of(
            new Subtopology(
                "0",
                List.of("text", "more"),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(
                    new CopartitionGroup(List.of((short) 0, (short) 1), List.of(), List.of())))));
  }

  private static void wrongForms(StreamsScript script) {
    Topology runs = wordCount(0, "text", "f");
    script.say("an unknown group", Member.of("none", "m", 3));
    script.say("leaving an unknown group", Member.of("none", "m", -1));
    script.say("an empty group id", Member.of("", "m", 0).running(runs));
    script.say("an empty member id", Member.of("f", "", 0).running(runs));
    script.say("an invalid negative epoch", Member.of("f", "m", -3).running(runs));
    script.say("a static leave without an instance id", Member.of("f", "m", -2));
    script.say("an empty instance id", Member.of("f", "m", 0).running(runs).as(""));
    script.say("a join without required fields", Member.of("f", "m", 0));
    script.say("a join without a topology", Member.of("f", "m", 0).running(null));
    script.say("a join with tasks", Member.of("f", "m", 0).running(runs).owning("0_0"));
    script.say("a topology after joining", Member.of("f", "m", 1).running(runs));
  }

  private static void topics(StreamsScript script) {
    script.say(
        "a missing source topic", Member.of("x", "m", 0).running(wordCount(0, "nowhere", "x")));
    script.say("the member with the missing source leaves", Member.of("x", "m", -1));
    script.say("source topics that are not copartitioned", Member.of("u", "m", 0).running(join()));
    script.say("the member with mismatched sources leaves", Member.of("u", "m", -1));
  }

  private static void twoMembers(StreamsScript script) {
    Topology runs = wordCount(1, "text", "g");
    script.say("the first member joins", Member.of("g", "a", 0).running(runs));
    int epoch =
        script
            .sayUntil(
                "the first member gets its tasks",
                Member.of("g", "a", 0).running(runs),
                answer -> activeCount(answer) == 4)
            .memberEpoch();
    script.say("a minimal heartbeat", Member.of("g", "a", epoch));
    script.say("a full heartbeat", Member.of("g", "a", epoch).owning("0_0", "0_1", "1_0", "1_1"));
    script.say("an unknown subtopology", Member.of("g", "a", epoch).owning("7_0"));
    script.say("an unknown partition", Member.of("g", "a", epoch).owning("0_9"));
    script.say("a later epoch", Member.of("g", "a", epoch + 4));
    script.say("an unknown member", Member.of("g", "z", 1));
    script.say("the first member rejoins", Member.of("g", "a", 0).running(runs));
    script.say("an older topology", Member.of("g", "o", 0).running(wordCount(0, "text", "g")));
    script.say("the member with the older topology leaves", Member.of("g", "o", -1));
    script.say("a newer topology", Member.of("g", "n", 0).running(wordCount(2, "text", "g")));
    script.say("another topology", Member.of("g", "n", 0).running(wordCount(1, "more", "g")));
    script.say(
        "the second member requests a shutdown", Member.of("g", "b", 0).running(runs).endingAll());
    script.say("the second member leaves", Member.of("g", "b", -1));
    script.say("a heartbeat after leaving", Member.of("g", "b", 2));
    script.say("the second member leaves again", Member.of("g", "b", -1));
    script.say("the first member leaves", Member.of("g", "a", -1));
  }

  private static void staticMembers(StreamsScript script) {
    Topology runs = wordCount(0, "text", "s");
    script.say("a static member", Member.of("s", "a", 0).running(runs).as("i"));
    script.say(
        "another member with the same instance id", Member.of("s", "b", 0).running(runs).as("i"));
    script.say("the static member leaves temporarily", Member.of("s", "a", -2).as("i"));
    script.say(
        "the static member rejoins with a new member id",
        Member.of("s", "b", 0).running(runs).as("i"));
    script.say("a heartbeat with the old member id", Member.of("s", "a", 2).as("i"));
    script.say("a leave with the old member id", Member.of("s", "a", -1).as("i"));
    script.say("an unknown instance", Member.of("s", "a", 2).as("j"));
  }
}
