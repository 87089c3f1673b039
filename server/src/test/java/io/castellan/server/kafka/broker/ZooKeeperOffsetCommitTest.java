package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests version 0 of OffsetCommit and OffsetFetch, with which Kafka 0.8 clients store offsets in
 * ZooKeeper.
 */
@NeedsZooKeeper
class ZooKeeperOffsetCommitTest {
  @TempDir Path dir;

  @Test
  void version0StoresOffsetsInZooKeeper() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      createTopic(broker);
      try (RawKafkaClient client = client(broker)) {
        assertEquals(
            new FetchedOffset(-1, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
            fetch(client, 0, "old", "t", 1));
        assertEquals(ErrorCode.NONE, commit(client, "old", "t", 1, 42, ""));
        assertEquals(ErrorCode.NONE, commit(client, "old", "t", 0, 7, ""));
        assertEquals(ErrorCode.NONE, commit(client, "old", "t", 1, 43, "ignored"));
        assertEquals(new FetchedOffset(43, ErrorCode.NONE), fetch(client, 0, "old", "t", 1));
        assertEquals(new FetchedOffset(7, ErrorCode.NONE), fetch(client, 0, "old", "t", 0));
      }
      broker.restart();
      try (RawKafkaClient client = client(broker)) {
        assertEquals(new FetchedOffset(43, ErrorCode.NONE), fetch(client, 0, "old", "t", 1));
      }
    }
  }

  @Test
  void version0ReportsErrorsPerPartition() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      createTopic(broker);
      try (RawKafkaClient client = client(broker)) {
        assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, commit(client, "old", "none", 0, 1, ""));
        assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, commit(client, "old", "t", 9, 1, ""));
        assertEquals(ErrorCode.INVALID_GROUP_ID, commit(client, "", "t", 0, 1, ""));
        for (String group : List.of("a/b", "..", ".", "a\u0001")) {
          assertEquals(ErrorCode.INVALID_GROUP_ID, commit(client, group, "t", 0, 1, ""));
          assertEquals(
              new FetchedOffset(-1, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
              fetch(client, 0, group, "t", 0));
        }
        assertEquals(
            ErrorCode.OFFSET_METADATA_TOO_LARGE,
            commit(client, "old", "t", 0, 1, "m".repeat(5000)));
      }
    }
  }

  private record FetchedOffset(long offset, ErrorCode error) {}

  private static RawKafkaClient client(SingleBrokerTestCluster broker) throws Exception {
    String[] parts = broker.bootstrap().split(":", 2);
    return new RawKafkaClient(new InetSocketAddress(parts[0], Integer.parseInt(parts[1])));
  }

  private static void createTopic(SingleBrokerTestCluster broker) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
      admin.createTopics(List.of(new NewTopic("t", 2, (short) 1))).all().get(20, TimeUnit.SECONDS);
    }
  }

  private static ErrorCode commit(
      RawKafkaClient client,
      String group,
      String topic,
      int partition,
      long offset,
      String metadata)
      throws Exception {
    OffsetCommit.Request request =
        new OffsetCommit.Request(
            group,
            -1,
            "",
            null,
            -1,
            List.of(
                new OffsetCommit.Request.Topic(
                    topic,
                    Uuid.ZERO,
                    List.of(
                        new OffsetCommit.Request.Partition(partition, offset, -1, -1, metadata)))));
    return ErrorCode.forCode(
        client
            .sendAndReceive(OffsetCommit.Response.class, ApiKey.OFFSET_COMMIT, 0, request)
            .topics()
            .get(0)
            .partitions()
            .get(0)
            .errorCode());
  }

  private static FetchedOffset fetch(
      RawKafkaClient client, int version, String group, String topic, int partition)
      throws Exception {
    OffsetFetch.Request request =
        new OffsetFetch.Request(
            group,
            List.of(new OffsetFetch.Request.Topic(topic, List.of(partition))),
            List.of(),
            false);
    OffsetFetch.Response.Partition found =
        client
            .sendAndReceive(OffsetFetch.Response.class, ApiKey.OFFSET_FETCH, version, request)
            .topics()
            .get(0)
            .partitions()
            .get(0);
    return new FetchedOffset(found.committedOffset(), ErrorCode.forCode(found.errorCode()));
  }
}
