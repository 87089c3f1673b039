package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.ListOffsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowerListOffsetsTest {
  @TempDir Path dir;

  @Test
  void followerServesListOffsetsOnlyToDebuggingReplicaId() throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, Map.of());
      broker.becomeFollower("t", 9);
      assertEquals(
          ErrorCode.NOT_LEADER_OR_FOLLOWER.code(), listLatestOffset(client, -1, -1).errorCode());
      assertEquals(0, listLatestOffset(client, -2, -1).offset());
    }
  }

  @Test
  void followerChecksTheEpochFirstAndDescribesItsProducers() throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, Map.of());
      broker.becomeFollower("t", 9);
      assertEquals(
          ErrorCode.FENCED_LEADER_EPOCH.code(), listLatestOffset(client, -1, 0).errorCode());
      assertEquals(
          ErrorCode.NOT_LEADER_OR_FOLLOWER.code(), listLatestOffset(client, -1, 1).errorCode());
      assertEquals(
          ErrorCode.UNKNOWN_LEADER_EPOCH.code(), listLatestOffset(client, -1, 2).errorCode());

      var request =
          new DescribeProducers.Request(
              Stream.of("t", "bad name")
                  .map(topic -> new DescribeProducers.Request.TopicRequest(topic, List.of(0)))
                  .toList());
      assertEquals(
          List.of(ErrorCode.NONE, ErrorCode.INVALID_TOPIC_EXCEPTION),
          client
              .sendAndReceive(
                  DescribeProducers.Response.class, ApiKey.DESCRIBE_PRODUCERS, 0, request)
              .topics()
              .stream()
              .map(topic -> ErrorCode.forCode(topic.partitions().get(0).errorCode()))
              .toList());
    }
  }

  private static ListOffsets.Response.PartitionResponse listLatestOffset(
      RawKafkaClient client, int replica, int epoch) throws Exception {
    ListOffsets.Request.Topic topic =
        new ListOffsets.Request.Topic(
            "t", List.of(new ListOffsets.Request.Partition(0, epoch, -1, 1)));
    ListOffsets.Request request = new ListOffsets.Request(replica, (byte) 0, List.of(topic), 1000);
    return client
        .sendAndReceive(ListOffsets.Response.class, ApiKey.LIST_OFFSETS, 5, request)
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }
}
