package io.castellan.server.kafka.handler.metadata;

import static io.castellan.server.kafka.handler.KafkaHandlerTestHarness.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions.Request;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions.Response;
import io.castellan.server.kafka.handler.KafkaHandlerTestHarness;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that DescribeTopicPartitions splits its results into the same pages as an Apache Kafka
 * 4.4.0 broker does.
 */
final class DescribeTopicPartitionsHandlerTest {
  private final KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness();

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    harness.join(dir, Map.of("max.request.partition.size.limit", "5"));
    harness.call(
        ApiKey.CREATE_TOPICS,
        7,
        new CreateTopics.Request(
            List.of(topic("b", 3, 1), topic("a", 2, 1), topic("c", 1, 1)), 10_000, false));
  }

  @AfterEach
  void stop() {
    harness.close();
  }

  @Test
  void paginatesAllTopics() throws Exception {
    assertEquals("a0 a1 b0 | b1 b2 c0", pages(3));
    assertEquals("a0 a1 | b0 b1 | b2 c0", pages(2));
    assertEquals("a0 | a1 | b0 | b1 | b2 | c0", pages(0));
  }

  @Test
  void capsPageSizeAtBrokerLimit() throws Exception {
    assertEquals("a0 a1 b0 b1 b2 | c0", pages(2000));
  }

  @Test
  void reportsInvalidAndUnknownTopicNames() throws Exception {
    List<Response.Topic> topics = describe(9, null, "c", "no", "a b", "c").topics();
    assertEquals(List.of("a b", "c", "no"), topics.stream().map(Response.Topic::name).toList());
    assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION.code(), topics.get(0).errorCode());
    assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code(), topics.get(2).errorCode());
    Response.Partition partition = topics.get(1).partitions().get(0);
    assertEquals(0, partition.leaderId());
    assertEquals(List.of(0), partition.isrNodes());
    assertEquals(List.of(), partition.eligibleLeaderReplicas());
  }

  @Test
  void rejectsCursorOutsideRequestedTopics() throws Exception {
    for (Request.Cursor invalidCursor :
        List.of(new Request.Cursor("b", 0), new Request.Cursor("a", -1))) {
      Response response = describe(9, invalidCursor, "a");
      assertEquals(ErrorCode.INVALID_REQUEST.code(), response.topics().get(0).errorCode());
    }
  }

  /**
   * Reads every DescribeTopicPartitions page and returns the partitions as one string, with {@code
   * |} between pages.
   */
  private String pages(int limit) throws Exception {
    StringJoiner pages = new StringJoiner(" | ");
    Request.Cursor cursor = null;
    do {
      Response page = describe(limit, cursor);
      StringJoiner partitions = new StringJoiner(" ");
      for (Response.Topic topic : page.topics()) {
        topic
            .partitions()
            .forEach(partition -> partitions.add(topic.name() + partition.partitionIndex()));
      }
      pages.add(partitions.toString());
      Response.Cursor next = page.nextCursor();
      cursor = next == null ? null : new Request.Cursor(next.topicName(), next.partitionIndex());
    } while (cursor != null);
    return pages.toString();
  }

  private Response describe(int limit, Request.@Nullable Cursor cursor, String... topics)
      throws Exception {
    return harness.call(
        ApiKey.DESCRIBE_TOPIC_PARTITIONS,
        0,
        new Request(Stream.of(topics).map(Request.TopicRequest::new).toList(), limit, cursor));
  }
}
