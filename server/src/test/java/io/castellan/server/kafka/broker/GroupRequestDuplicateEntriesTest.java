package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that duplicate entries in group requests get the same results as in Apache Kafka. */
class GroupRequestDuplicateEntriesTest {
  private static final int TIMES = 30;

  @TempDir Path dir;

  @Test
  void offsetFetchMergesDuplicatePartitionsButNotDuplicateGroups() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
        RawKafkaClient client = client(broker)) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      admin
          .alterConsumerGroupOffsets(
              "g", Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(42)))
          .all()
          .get();
      List<Integer> partitions = Collections.nCopies(TIMES, 0);
      OffsetFetch.Request singleGroupRequest =
          new OffsetFetch.Request(
              "g",
              Collections.nCopies(TIMES, new OffsetFetch.Request.Topic("t", partitions)),
              List.of(),
              false);
      OffsetFetch.Response old =
          client.sendAndReceive(
              OffsetFetch.Response.class, ApiKey.OFFSET_FETCH, 7, singleGroupRequest);
      assertEquals(1, old.topics().size());
      assertEquals(1, old.topics().get(0).partitions().size());

      OffsetFetch.Request.Topics topic = new OffsetFetch.Request.Topics("t", Uuid.ZERO, partitions);
      OffsetFetch.Request multiGroupRequest =
          new OffsetFetch.Request(
              "",
              null,
              Collections.nCopies(
                  TIMES,
                  new OffsetFetch.Request.Group("g", null, -1, Collections.nCopies(TIMES, topic))),
              false);
      List<OffsetFetch.Response.Group> offsets =
          client
              .sendAndReceive(OffsetFetch.Response.class, ApiKey.OFFSET_FETCH, 9, multiGroupRequest)
              .groups();
      assertEquals(TIMES, offsets.size());
      assertEquals(1, offsets.get(0).topics().size());
      assertEquals(1, offsets.get(0).topics().get(0).partitions().size());

      List<String> names = Collections.nCopies(TIMES, "g");
      assertEquals(
          Collections.nCopies(5, TIMES),
          List.of(
              client
                  .sendAndReceive(
                      DescribeGroups.Response.class,
                      ApiKey.DESCRIBE_GROUPS,
                      5,
                      new DescribeGroups.Request(names, false))
                  .groups()
                  .size(),
              client
                  .sendAndReceive(
                      ConsumerGroupDescribe.Response.class,
                      ApiKey.CONSUMER_GROUP_DESCRIBE,
                      1,
                      new ConsumerGroupDescribe.Request(names, false))
                  .groups()
                  .size(),
              client
                  .sendAndReceive(
                      ShareGroupDescribe.Response.class,
                      ApiKey.SHARE_GROUP_DESCRIBE,
                      1,
                      new ShareGroupDescribe.Request(names, false))
                  .groups()
                  .size(),
              client
                  .sendAndReceive(
                      StreamsGroupDescribe.Response.class,
                      ApiKey.STREAMS_GROUP_DESCRIBE,
                      0,
                      new StreamsGroupDescribe.Request(names, false, false))
                  .groups()
                  .size(),
              client
                  .sendAndReceive(
                      DescribeShareGroupOffsets.Response.class,
                      ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS,
                      0,
                      new DescribeShareGroupOffsets.Request(
                          Collections.nCopies(
                              TIMES, new DescribeShareGroupOffsets.Request.Group("g", null))))
                  .groups()
                  .size()));
    }
  }

  private static RawKafkaClient client(SingleBrokerTestCluster broker) throws Exception {
    String[] parts = broker.bootstrap().split(":", 2);
    return new RawKafkaClient(new InetSocketAddress(parts[0], Integer.parseInt(parts[1])));
  }
}
