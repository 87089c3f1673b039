package io.castellan.server.kafka.handler.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Topology;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.handler.share.ShareGroupHeartbeatHandler;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupHeartbeatSizeLimitTest {
  private static ConsumerGroupHeartbeat.Request join(List<String> topics) {
    return new ConsumerGroupHeartbeat.Request(
        "g", "m", 0, null, null, 1000, topics, null, null, List.of());
  }

  @Test
  void rejectsOversizedConsumerGroupSubscription() throws GroupException {
    ConsumerGroupHeartbeatHandler.validate(join(List.of("t")), 1);
    assertThrows(
        GroupException.class,
        () ->
            ConsumerGroupHeartbeatHandler.validate(
                join(Collections.nCopies(20_000, "a-long-topic-name")), 1));
  }

  @Test
  void rejectsOversizedShareGroupSubscription() throws GroupException {
    ShareGroupHeartbeatHandler.validate(share(List.of("t")));
    assertThrows(
        GroupException.class,
        () ->
            ShareGroupHeartbeatHandler.validate(
                share(Collections.nCopies(20_000, "a-long-topic-name"))));
  }

  private static ShareGroupHeartbeat.Request share(List<String> topics) {
    return new ShareGroupHeartbeat.Request("g", "m", 0, null, topics);
  }

  @Test
  void rejectsOversizedStreamsTopology() throws GroupException {
    StreamsHeartbeatChecks.checkSize(streams(1));
    assertEquals(
        ErrorCode.STREAMS_INVALID_TOPOLOGY,
        assertThrows(GroupException.class, () -> StreamsHeartbeatChecks.checkSize(streams(20_000)))
            .code());
  }

  private static StreamsGroupHeartbeat.Request streams(int topics) {
    TopicInfo changelog = new TopicInfo("a-long-topic-name", 0, (short) -1, List.of());
    Subtopology subtopology =
        new Subtopology(
            "0",
            List.of(),
            List.of(),
            Collections.nCopies(topics, changelog),
            List.of(),
            List.of(),
            List.of());
    return new StreamsGroupHeartbeat.Request(
        "g",
        "m",
        0,
        0,
        null,
        null,
        1000,
        new Topology(0, List.of(subtopology)),
        List.of(),
        List.of(),
        List.of(),
        "p",
        null,
        null,
        null,
        null,
        false);
  }
}
