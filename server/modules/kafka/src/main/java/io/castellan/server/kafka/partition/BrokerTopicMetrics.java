package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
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
    FETCH_REQUESTS(
        "TotalFetchRequestsPerSec",
        "requests",
        "Fetches by consumers and followers, counted per partition"),
    FAILED_FETCH_REQUESTS(
        "FailedFetchRequestsPerSec",
        "requests",
        "Fetches that failed because a log could not be read"),
    REPLICATION_BYTES_IN("ReplicationBytesInPerSec", "bytes", "Bytes fetched from leaders"),
    REPLICATION_BYTES_OUT("ReplicationBytesOutPerSec", "bytes", "Bytes sent to followers");

    final String mbeanName;
    final String unit;
    final String help;

    Meter(String mbeanName, String unit, String help) {
      this.mbeanName = mbeanName;
      this.unit = unit;
      this.help = help;
    }

    /** Apache Kafka reports replication traffic only for the whole broker. */
    boolean isPerTopic() {
      return this != REPLICATION_BYTES_IN && this != REPLICATION_BYTES_OUT;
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
      counts.put(meter, new LongAdder());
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

  /** Updates the produce metrics for an append that was rejected with the given error. */
  void onAppendRejected(ErrorCode error, int bytes) {
    add(Meter.PRODUCE_REQUESTS, 1);
    switch (error) {
      case MESSAGE_TOO_LARGE -> add(Meter.BYTES_REJECTED, bytes);
      case NOT_LEADER_OR_FOLLOWER, RECORD_LIST_TOO_LARGE, CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR -> {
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

  /** Counts the bytes that one partition of a share fetch returned. */
  public void onShareFetched(long bytes) {
    add(Meter.BYTES_OUT, bytes);
  }

  /** Counts a partition of a fetch whose log could not be read. */
  public void onFetchFailed() {
    add(Meter.FAILED_FETCH_REQUESTS, 1);
  }

  /** Counts bytes that a follower on this broker has fetched from its leader. */
  void onReplicated(int bytes) {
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
      counter(meter).add(amount);
      if (totals != null) {
        totals.add(meter, amount);
      }
    }
  }

  private LongAdder counter(Meter meter) {
    return Objects.requireNonNull(counts.get(meter));
  }
}
