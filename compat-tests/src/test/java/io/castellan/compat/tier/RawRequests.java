package io.castellan.compat.tier;

import static io.castellan.compat.tier.Clients.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import io.castellan.testing.KafkaRequests;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Single requests to a partition's leader, for what Apache's clients hide. */
final class RawRequests {
  private static final long PRODUCER_ID = 1L << 40;
  private static final byte[] VALUE = {1, 2, 3};

  private RawRequests() {}

  /** Fetches one offset of topics that have the same leader, in one request. */
  static List<PartitionData> fetch(long offset, List<TieredTopic> topics) throws IOException {
    FetchRequestData request = new FetchRequestData().setMaxWaitMs(50).setMinBytes(1);
    for (TieredTopic topic : topics) {
      FetchPartition partition =
          new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
      request
          .topics()
          .add(new FetchTopic().setTopicId(topic.id()).setPartitions(List.of(partition)));
    }
    int port = topics.get(0).leader().port();
    return KafkaRequests.send(port, request, 15, FetchResponseData.class, TIMEOUT)
        .responses()
        .stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  static PartitionData fetch(long offset, TieredTopic topic) throws IOException {
    return fetch(offset, List.of(topic)).get(0);
  }

  static boolean hasRecords(PartitionData fetched) {
    return fetched.records() != null && fetched.records().sizeInBytes() > 0;
  }

  /** Writes the first batch of an idempotent producer to an empty topic. */
  static void startProducer(TieredTopic topic) throws IOException {
    assertEquals(0, produce(topic, 0).baseOffset());
    topic.expect(0, VALUE);
  }

  /** Asserts that the leader knows the batch of {@link #startProducer}, and writes the next one. */
  static void assertProducerKnown(TieredTopic topic) throws IOException {
    long end = topic.end();
    Await.until(
        "a leader of " + topic.name(),
        TIMEOUT,
        () -> produce(topic, 0).errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code());
    assertEquals(0, produce(topic, 0).baseOffset(), "the offset of a duplicate");
    assertEquals(
        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.forCode(produce(topic, 5).errorCode()));
    assertEquals(end, produce(topic, 1).baseOffset());
    topic.expect(end, VALUE);
  }

  private static PartitionProduceResponse produce(TieredTopic topic, int sequence)
      throws IOException {
    MemoryRecords batch =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            PRODUCER_ID,
            (short) 0,
            sequence,
            new SimpleRecord(System.currentTimeMillis(), VALUE));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(topic.name())
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    ProduceResponseData response =
        KafkaRequests.send(topic.leader().port(), request, 9, ProduceResponseData.class, TIMEOUT);
    return requireNonNull(response.responses().iterator().next()).partitionResponses().get(0);
  }
}
