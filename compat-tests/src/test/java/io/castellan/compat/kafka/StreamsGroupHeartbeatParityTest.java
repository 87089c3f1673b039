package io.castellan.compat.kafka;

import static io.castellan.compat.kafka.StreamsHeartbeatResponseRecorder.activeCount;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.kafka.StreamsHeartbeatResponseRecorder.Member;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Topology;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that valid and invalid requests from streams group members (KIP-1071) get the same
 * responses as on Apache Kafka 4.4.0.
 */
@ExtendWith(ProcessLeakCheck.class)
class StreamsGroupHeartbeatParityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  @FullMatrix
  void responsesMatchApacheKafka44() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("streams-heartbeats");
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
      ConsumerGroupHeartbeatParityTest.createTopic(connection, "text", 2);
      ConsumerGroupHeartbeatParityTest.createTopic(connection, "more", 3);
      Await.until(
          "a coordinator",
          TIMEOUT,
          () -> ConsumerGroupHeartbeatParityTest.hasCoordinator(connection));
      StreamsHeartbeatResponseRecorder recorder = new StreamsHeartbeatResponseRecorder(connection);
      List.of("none", "f", "g", "s", "x", "u").forEach(recorder::awaitCoordinator);
      invalidRequests(recorder);
      invalidSourceTopics(recorder);
      twoMembers(recorder);
      staticMembers(recorder);
      return recorder.transcript();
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
  private static Topology mismatchedJoin() {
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

  private static void invalidRequests(StreamsHeartbeatResponseRecorder recorder) {
    Topology topology = wordCount(0, "text", "f");
    recorder.heartbeat("an unknown group", Member.of("none", "m", 3));
    recorder.heartbeat("leaving an unknown group", Member.of("none", "m", -1));
    recorder.heartbeat("an empty group id", Member.of("", "m", 0).withTopology(topology));
    recorder.heartbeat("an empty member id", Member.of("f", "", 0).withTopology(topology));
    recorder.heartbeat("an invalid negative epoch", Member.of("f", "m", -3).withTopology(topology));
    recorder.heartbeat("a static leave without an instance id", Member.of("f", "m", -2));
    recorder.heartbeat(
        "an empty instance id", Member.of("f", "m", 0).withTopology(topology).withInstanceId(""));
    recorder.heartbeat("a join without required fields", Member.of("f", "m", 0));
    recorder.heartbeat("a join without a topology", Member.of("f", "m", 0).withTopology(null));
    recorder.heartbeat(
        "a join with tasks", Member.of("f", "m", 0).withTopology(topology).owning("0_0"));
    recorder.heartbeat("a topology after joining", Member.of("f", "m", 1).withTopology(topology));
  }

  private static void invalidSourceTopics(StreamsHeartbeatResponseRecorder recorder) {
    recorder.heartbeat(
        "a missing source topic",
        Member.of("x", "m", 0).withTopology(wordCount(0, "nowhere", "x")));
    recorder.heartbeat("the member with the missing source leaves", Member.of("x", "m", -1));
    recorder.heartbeat(
        "source topics that are not copartitioned",
        Member.of("u", "m", 0).withTopology(mismatchedJoin()));
    recorder.heartbeat("the member with mismatched sources leaves", Member.of("u", "m", -1));
  }

  private static void twoMembers(StreamsHeartbeatResponseRecorder recorder) {
    Topology topology = wordCount(1, "text", "g");
    recorder.heartbeat("the first member joins", Member.of("g", "a", 0).withTopology(topology));
    // A heartbeat that sees only one of the two new topics would bump the epoch once more.
    recorder.awaitTopics("g-by-word", "g-counts");
    int epoch =
        recorder
            .heartbeatUntil(
                "the first member gets its tasks",
                Member.of("g", "a", 0).withTopology(topology),
                response -> activeCount(response) == 4)
            .memberEpoch();
    recorder.heartbeat("a minimal heartbeat", Member.of("g", "a", epoch));
    recorder.heartbeat(
        "a full heartbeat", Member.of("g", "a", epoch).owning("0_0", "0_1", "1_0", "1_1"));
    recorder.heartbeat("an unknown subtopology", Member.of("g", "a", epoch).owning("7_0"));
    recorder.heartbeat("an unknown partition", Member.of("g", "a", epoch).owning("0_9"));
    recorder.heartbeat("a later epoch", Member.of("g", "a", epoch + 4));
    recorder.heartbeat("an unknown member", Member.of("g", "z", 1));
    recorder.heartbeat("the first member rejoins", Member.of("g", "a", 0).withTopology(topology));
    recorder.heartbeat(
        "an older topology", Member.of("g", "o", 0).withTopology(wordCount(0, "text", "g")));
    recorder.heartbeat("the member with the older topology leaves", Member.of("g", "o", -1));
    recorder.heartbeat(
        "a newer topology", Member.of("g", "n", 0).withTopology(wordCount(2, "text", "g")));
    recorder.heartbeat(
        "another topology", Member.of("g", "n", 0).withTopology(wordCount(1, "more", "g")));
    recorder.heartbeat(
        "the second member requests a shutdown",
        Member.of("g", "b", 0).withTopology(topology).requestingShutdown());
    recorder.heartbeat("the second member leaves", Member.of("g", "b", -1));
    recorder.heartbeat("a heartbeat after leaving", Member.of("g", "b", 2));
    recorder.heartbeat("the second member leaves again", Member.of("g", "b", -1));
    recorder.heartbeat("the first member leaves", Member.of("g", "a", -1));
  }

  private static void staticMembers(StreamsHeartbeatResponseRecorder recorder) {
    Topology topology = wordCount(0, "text", "s");
    recorder.heartbeat(
        "a static member", Member.of("s", "a", 0).withTopology(topology).withInstanceId("i"));
    recorder.heartbeat(
        "another member with the same instance id",
        Member.of("s", "b", 0).withTopology(topology).withInstanceId("i"));
    recorder.heartbeat(
        "the static member leaves temporarily", Member.of("s", "a", -2).withInstanceId("i"));
    recorder.heartbeat(
        "the static member rejoins with a new member id",
        Member.of("s", "b", 0).withTopology(topology).withInstanceId("i"));
    recorder.heartbeat(
        "a heartbeat with the old member id", Member.of("s", "a", 2).withInstanceId("i"));
    recorder.heartbeat(
        "a leave with the old member id", Member.of("s", "a", -1).withInstanceId("i"));
    recorder.heartbeat("an unknown instance", Member.of("s", "a", 2).withInstanceId("j"));
  }
}
