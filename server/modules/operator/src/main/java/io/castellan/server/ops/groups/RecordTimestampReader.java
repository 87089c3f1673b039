package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Fetches the first record at or after an offset, to get its timestamp. This requires Read
 * permission on the topic.
 */
final class RecordTimestampReader {
  /** Returned instead of a timestamp if only transaction markers follow the requested offset. */
  static final long NO_RECORD = Long.MAX_VALUE;

  /**
   * The size limits of the Fetch requests that read record timestamps. A broker exceeds these
   * limits only for the first batch of a response. A partition with a larger batch therefore needs
   * a separate Fetch.
   */
  private static final int PARTITION_BYTES = 20 << 10;

  private static final int RESPONSE_BYTES = 1 << 20;
  private static final int MAX_ROUNDS = 12;
  private static final int MAX_DECOMPRESSED_BYTES = 16 << 20;

  private RecordTimestampReader() {}

  /**
   * The outcome of one Fetch for one partition.
   *
   * @param timestamp the record's timestamp, or negative if the response has none for the partition
   * @param nextOffset the offset to fetch next if no timestamp was found, or negative to give up
   */
  private record Outcome(PartitionId partition, long timestamp, long nextOffset) {}

  /**
   * Returns the timestamp of the next record in each partition. A partition is omitted if its fetch
   * failed, if its records have no timestamps, or if no record was found within the allowed number
   * of Fetch requests.
   */
  static Map<PartitionId, Long> read(
      KafkaClusterClient kafka, PartitionLeaders leaders, Map<PartitionId, Long> offsets) {
    Map<PartitionId, Long> timestamps = new HashMap<>();
    Map<PartitionId, Long> pending = offsets;
    for (int round = 0; round < MAX_ROUNDS && !pending.isEmpty(); round++) {
      Map<Integer, Map<PartitionId, Long>> byLeader = new HashMap<>();
      pending.forEach((id, offset) ->
          byLeader.computeIfAbsent(leaders.get(id).id(), key -> new HashMap<>()).put(id, offset));
      Map<Integer, KafkaCall<?, List<Outcome>>> calls = new HashMap<>();
      byLeader.forEach((leader, positions) -> calls.put(leader, call(positions)));

      Map<PartitionId, Long> remaining = new HashMap<>();
      for (List<Outcome> outcomes : kafka.sendToEach(calls, failure -> {}).values()) {
        for (Outcome outcome : outcomes) {
          if (outcome.timestamp() >= 0) {
            timestamps.put(outcome.partition(), outcome.timestamp());
          } else if (outcome.nextOffset() >= 0) {
            remaining.put(outcome.partition(), outcome.nextOffset());
          }
        }
      }
      pending = remaining.equals(pending) ? Map.of() : remaining;
    }
    return timestamps;
  }

  private static KafkaCall<?, List<Outcome>> call(Map<PartitionId, Long> offsets) {
    List<From> wanted = new ArrayList<>();
    offsets.forEach(
        (id, offset) -> wanted.add(new From(id.topic(), id.partition(), offset, PARTITION_BYTES)));
    return TopicCalls.fetch(wanted, RESPONSE_BYTES, 0, /* readCommitted= */ false)
        .map(response -> outcomes(response, offsets));
  }

  private static List<Outcome> outcomes(Fetch.Response response, Map<PartitionId, Long> offsets) {
    List<Outcome> outcomes = new ArrayList<>();
    for (Fetch.Response.FetchableTopicResponse topic : response.responses()) {
      for (Fetch.Response.PartitionData data : topic.partitions()) {
        PartitionId id = new PartitionId(topic.topic(), data.partitionIndex());
        Long offset = offsets.get(id);
        if (offset != null && data.errorCode() == 0) {
          outcomes.add(firstRecord(id, data, offset));
        }
      }
    }
    return outcomes;
  }

  private static Outcome firstRecord(
      PartitionId id, Fetch.Response.PartitionData data, long offset) {
    long next = offset;
    if (data.records() instanceof BufferedRecords payload) {
      Records batches = new Records().wrap(payload.buffer());
      try (RecordReader reader =
          new RecordReader(RecordReader.Depth.SHAPE, MAX_DECOMPRESSED_BYTES)
              .maxExpandedBytes(MAX_DECOMPRESSED_BYTES)) {
        while (batches.next()) {
          if (batches.magic() != RecordBatch.MAGIC) {
            return new Outcome(id, batches.maxTimestamp(), -1);
          }
          if (!batches.batch().isControl()) {
            reader.open(batches.batch());
            while (reader.next()) {
              if (reader.record().offset() >= offset) {
                return new Outcome(id, reader.record().timestamp(), -1);
              }
            }
          }
          next = Math.max(next, batches.lastOffset() + 1);
        }
      } catch (InvalidRecordException e) {
        return new Outcome(id, -1, -1);
      }
    }
    return new Outcome(id, next >= data.highWatermark() ? NO_RECORD : -1, next);
  }
}
