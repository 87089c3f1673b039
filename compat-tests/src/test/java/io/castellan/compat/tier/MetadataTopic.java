package io.castellan.compat.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** Reads {@code __remote_log_metadata} with Apache's classes. */
final class MetadataTopic {
  static final String NAME = "__remote_log_metadata";

  private MetadataTopic() {}

  /**
   * Returns every segment in its latest state, ordered by start offset. Asserts that each record is
   * in the partition where Apache looks for it.
   */
  static List<RemoteLogSegmentMetadata> segments(Clients clients) {
    var serde = new RemoteLogMetadataSerde();
    var partitioner = new RemoteLogMetadataTopicPartitioner(TierConfig.METADATA_PARTITIONS);
    Map<RemoteLogSegmentId, RemoteLogSegmentMetadata> segments = new HashMap<>();
    for (ConsumerRecord<byte[], byte[]> record : records(clients)) {
      RemoteLogMetadata event = serde.deserialize(record.value());
      assertEquals(partitioner.metadataPartition(event.topicIdPartition()), record.partition());
      if (event instanceof RemoteLogSegmentMetadata segment) {
        segments.put(segment.remoteLogSegmentId(), segment);
      } else if (event instanceof RemoteLogSegmentMetadataUpdate update) {
        // Castellan deletes a segment that never existed to learn that its view is current.
        assertTrue(
            segments.containsKey(update.remoteLogSegmentId())
                || update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED,
            "never added: " + update);
        // Like Apache, ignore what a deposed leader reports too late.
        segments.computeIfPresent(
            update.remoteLogSegmentId(),
            (id, old) ->
                RemoteLogSegmentState.isValidTransition(old.state(), update.state())
                    ? old.createWithUpdates(update)
                    : old);
      }
    }
    return segments.values().stream()
        .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset))
        .toList();
  }

  private static List<ConsumerRecord<byte[], byte[]>> records(Clients clients) {
    List<TopicPartition> partitions =
        IntStream.range(0, TierConfig.METADATA_PARTITIONS)
            .mapToObj(index -> new TopicPartition(NAME, index))
            .toList();
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = clients.newConsumer()) {
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      Await.until(
          "the end of " + NAME,
          Clients.TIMEOUT,
          () -> {
            consumer.poll(Duration.ofMillis(20)).forEach(records::add);
            return ends.entrySet().stream()
                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
          });
    }
    return records;
  }
}
