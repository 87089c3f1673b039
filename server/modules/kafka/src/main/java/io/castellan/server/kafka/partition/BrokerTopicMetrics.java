package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.ValidationStats;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The produce and fetch counters of one topic, or of all topics. Each counts the same events as
 * Apache Kafka's meter of that name. Thread-safe.
 */
public final class BrokerTopicMetrics {
  /** The traffic counters that are kept for each topic, with their MBean names. */
  enum Meter {
    MESSAGES_IN(
        "MessagesInPerSec",
        "messages",
        "Records appended as leader, including those of internal topics"),
    BYTES_IN("BytesInPerSec", "bytes", "Bytes appended as leader"),
    BYTES_OUT("BytesOutPerSec", "bytes", "Bytes sent to consumers"),
    BYTES_REJECTED(
        "BytesRejectedPerSec", "bytes", "Bytes of batches larger than max.message.bytes"),
    PRODUCE_REQUESTS(
        "TotalProduceRequestsPerSec", "requests", "Attempted appends, counted per partition"),
    FAILED_PRODUCE_REQUESTS(
        "FailedProduceRequestsPerSec",
        "requests",
        "Appends that failed for invalid records, the producer's state or too few in-sync"
            + " replicas"),
    PRODUCE_CONVERSIONS(
        "ProduceMessageConversionsPerSec",
        "requests",
        "Records converted from the message formats before Kafka 0.11"),
    FETCH_CONVERSIONS(
        "FetchMessageConversionsPerSec",
        "requests",
        "Records converted to the message formats before Kafka 0.11"),
    FETCH_REQUESTS(
        "TotalFetchRequestsPerSec",
        "requests",
        "Fetches by consumers and followers, counted per partition"),
    FAILED_FETCH_REQUESTS(
        "FailedFetchRequestsPerSec",
        "requests",
        "Fetches that failed because a log could not be read"),
    SHARE_FETCHES(
        "TotalShareFetchRequestsPerSec", "requests", "Share fetches, counted per partition"),
    FAILED_SHARE_FETCHES(
        "FailedShareFetchRequestsPerSec", "requests", "Share fetches that got a partition's error"),
    SHARE_ACKS(
        "TotalShareAcknowledgementRequestsPerSec",
        "requests",
        "Requests with a share group's acknowledgements, counted per partition"),
    FAILED_SHARE_ACKS(
        "FailedShareAcknowledgementRequestsPerSec",
        "requests",
        "Those whose acknowledgements were refused"),
    REPLICATION_BYTES_IN("ReplicationBytesInPerSec", "bytes", "Bytes fetched from leaders"),
    REPLICATION_BYTES_OUT("ReplicationBytesOutPerSec", "bytes", "Bytes sent to followers"),
    REASSIGNMENT_BYTES_IN(
        "ReassignmentBytesInPerSec",
        "bytes",
        "Bytes fetched for replicas that a reassignment adds"),
    REASSIGNMENT_BYTES_OUT(
        "ReassignmentBytesOutPerSec", "bytes", "Bytes sent to replicas that a reassignment adds"),
    NO_KEY(
        "NoKeyCompactedTopicRecordsPerSec",
        "requests",
        "Records that a compacted topic rejected for lack of a key"),
    INVALID_MAGIC(
        "InvalidMagicNumberRecordsPerSec",
        "requests",
        "Appends rejected because they mix message formats"),
    INVALID_CRC(
        "InvalidMessageCrcRecordsPerSec",
        "requests",
        "Appends rejected for a wrong checksum or an impossible size"),
    INVALID_OFFSET(
        "InvalidOffsetOrSequenceRecordsPerSec",
        "requests",
        "Appends rejected because a batch's offsets or sequence number are malformed");

    final String mbeanName;
    final String unit;
    final String help;

    Meter(String mbeanName, String unit, String help) {
      this.mbeanName = mbeanName;
      this.unit = unit;
      this.help = help;
    }

    /** Apache Kafka reports the meters from replication traffic on only for the whole broker. */
    boolean isPerTopic() {
      return compareTo(REPLICATION_BYTES_IN) < 0;
    }

    boolean isForShareGroups() {
      return compareTo(SHARE_FETCHES) >= 0 && isPerTopic();
    }
  }

  private final @Nullable String topic;
  private final @Nullable BrokerTopicMetrics totals;
  private final Map<Meter, LongAdder> counts = new EnumMap<>(Meter.class);

  /**
   * Creates the produce and fetch counters of one topic, or of the whole broker if {@code topic}
   * and {@code totals} are null.
   */
  BrokerTopicMetrics(@Nullable String topic, @Nullable BrokerTopicMetrics totals) {
    this.topic = topic;
    this.totals = totals;
    for (Meter meter : Meter.values()) {
      if (totals == null || meter.isPerTopic()) {
        counts.put(meter, new LongAdder());
      }
    }
  }

  /**
   * Counts appends to one partition. As in Apache Kafka, a duplicate batch counts like a new one.
   *
   * @param convertedRecords how many of the records arrived in an old message format
   */
  void onAppended(int appends, long records, long bytes, long convertedRecords) {
    add(Meter.PRODUCE_REQUESTS, appends);
    add(Meter.MESSAGES_IN, records);
    add(Meter.BYTES_IN, bytes);
    add(Meter.PRODUCE_CONVERSIONS, convertedRecords);
  }

  /**
   * Counts a produce attempt that was refused because the topic is internal or this broker does not
   * lead the partition.
   */
  public void onAppendMisdirected() {
    add(Meter.PRODUCE_REQUESTS, 1);
  }

  /** Updates the produce metrics for an append that was rejected. */
  void onAppendRejected(LogAppendResult result, int bytes) {
    add(Meter.PRODUCE_REQUESTS, 1);
    ValidationStats.Defect defect = result.stats().defect();
    if (defect != null) {
      add(
          switch (defect) {
            case MAGIC -> Meter.INVALID_MAGIC;
            case OFFSET_OR_SEQUENCE -> Meter.INVALID_OFFSET;
            case NO_KEY -> Meter.NO_KEY;
          },
          result.stats().defects());
    }
    switch (result.error()) {
      case CORRUPT_MESSAGE -> add(Meter.INVALID_CRC, 1);
      case MESSAGE_TOO_LARGE -> add(Meter.BYTES_REJECTED, bytes);
      case NOT_LEADER_OR_FOLLOWER, RECORD_LIST_TOO_LARGE, KAFKA_STORAGE_ERROR -> {
        // Apache Kafka expects these errors in normal operation and does not count them as
        // failures.
      }
      default -> add(Meter.FAILED_PRODUCE_REQUESTS, 1);
    }
  }

  /** Counts one partition of a fetch, and the bytes that it returned. */
  public void onFetched(long bytes, boolean byFollower) {
    add(Meter.FETCH_REQUESTS, 1);
    add(byFollower ? Meter.REPLICATION_BYTES_OUT : Meter.BYTES_OUT, bytes);
  }

  /** Counts fetched bytes a second time, because a reassignment is adding the follower. */
  public void onFetchedForReassignment(long bytes) {
    add(Meter.REASSIGNMENT_BYTES_OUT, bytes);
  }

  /** Counts records that were converted for an old consumer. */
  public void onDownConverted(long records) {
    add(Meter.FETCH_CONVERSIONS, records);
  }

  /** Counts one partition of a share fetch. */
  public void onShareFetch() {
    add(Meter.SHARE_FETCHES, 1);
  }

  public void onShareFetchFailed() {
    add(Meter.FAILED_SHARE_FETCHES, 1);
  }

  /** Counts a request's acknowledgements for one partition. */
  public void onShareAcknowledged(ErrorCode outcome) {
    add(Meter.SHARE_ACKS, 1);
    add(Meter.FAILED_SHARE_ACKS, outcome == ErrorCode.NONE ? 0 : 1);
  }

  boolean hasShareTraffic() {
    return count(Meter.SHARE_FETCHES) + count(Meter.SHARE_ACKS) > 0;
  }

  /** Counts the bytes that one partition of a share fetch returned. */
  public void onShareFetched(long bytes) {
    add(Meter.BYTES_OUT, bytes);
  }

  /** Counts a partition of a fetch whose log could not be read. */
  public void onFetchFailed() {
    add(Meter.FAILED_FETCH_REQUESTS, 1);
  }

  /** Counts bytes that a follower on this broker has fetched from its leader. */
  void onReplicated(int bytes, boolean forReassignment) {
    add(Meter.REASSIGNMENT_BYTES_IN, forReassignment ? bytes : 0);
    add(Meter.REPLICATION_BYTES_IN, bytes);
  }

  @Nullable String topic() {
    return topic;
  }

  long count(Meter meter) {
    return counter(meter).sum();
  }

  private void add(Meter meter, long amount) {
    if (amount != 0) {
      if (totals == null || meter.isPerTopic()) {
        counter(meter).add(amount);
      }
      if (totals != null) {
        totals.add(meter, amount);
      }
    }
  }

  private LongAdder counter(Meter meter) {
    return Objects.requireNonNull(counts.get(meter));
  }
}
