package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import io.castellan.server.ops.OffsetTimestampParser;
import io.castellan.server.schemas.Framing;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds what may surprise the user in the records that go to one topic. It reports each kind once,
 * and asks the servers only when a record gives it a reason. Not thread-safe.
 */
public final class RecordWarnings {
  private static final long DEFAULT_RETENTION_MS = TimeUnit.DAYS.toMillis(7);
  private static final long MAX_AHEAD_MS = TimeUnit.DAYS.toMillis(1);

  /** What a warning is about, to which a front end can add its own remedy. */
  public enum Kind {
    PARTITION,
    RETENTION,
    TIME_UNIT,
    KEY_SCHEMA,
    VALUE_SCHEMA
  }

  private final String topic;
  private final int partitions;
  private final Supplier<@Nullable Long> retention;
  private final Predicate<String> hasSubject;
  private final BiConsumer<Kind, String> onWarning;
  private final Set<Kind> pending = EnumSet.allOf(Kind.class);

  private boolean retentionAsked;
  private @Nullable Long retentionMs;

  /** The first few keys that are not where Java's producer would put them. */
  private final Set<ByteBuffer> strayKeys = new HashSet<>();

  /** Whether all keys are where librdkafka would put them. */
  private boolean isCrc32 = true;

  /**
   * Creates the checks.
   *
   * @param retention returns what {@link #retentionMs(ClusterClient, String)} does
   * @param hasSubject returns false also if there is no registry, or if it fails
   */
  public RecordWarnings(
      String topic,
      int partitions,
      Supplier<@Nullable Long> retention,
      Predicate<String> hasSubject,
      BiConsumer<Kind, String> onWarning) {
    this.topic = topic;
    this.partitions = partitions;
    this.retention = retention;
    this.hasSubject = hasSubject;
    this.onWarning = onWarning;
  }

  /**
   * Returns the age at which a topic deletes a record by the producer's timestamp. It is negative
   * if the topic never does, and null if the user cannot find out.
   */
  public static @Nullable Long retentionMs(ClusterClient cluster, String topic) {
    List<String> keys = List.of("retention.ms", "cleanup.policy", "message.timestamp.type");
    try {
      List<String> values = new ConfigAdmin(cluster).topicValues(List.of(topic), keys).get(topic);
      if (values == null) {
        return null;
      }
      return values.get(1).contains("delete") && !values.get(2).equals("LogAppendTime")
          ? Long.parseLong(values.get(0).strip())
          : -1;
    } catch (ClusterException | NumberFormatException unknown) {
      return null;
    }
  }

  /** Turns a warning off, because the user has chosen what it would report. */
  public void skip(Kind kind) {
    pending.remove(kind);
  }

  public void check(OutgoingRecord record, long nowMs) {
    Integer partition = record.partition();
    byte[] key = record.key();
    if (key != null && partition != null && partition < partitions) {
      checkPartition(key, partition);
    }
    if (record.timestampMs() != nowMs) {
      checkTime(record.timestampMs(), nowMs);
    }
    checkSchema(Kind.KEY_SCHEMA, "key", key, StoredFields.KEY_ID, record.headers());
    checkSchema(
        Kind.VALUE_SCHEMA, "value", record.value(), StoredFields.VALUE_ID, record.headers());
  }

  /** Call it after the last record. A few keys may agree with librdkafka only by chance. */
  public void finish() {
    if (!strayKeys.isEmpty() && mayBeChance()) {
      warnOfPartition();
    }
  }

  private boolean mayBeChance() {
    return Math.pow(partitions, strayKeys.size()) < ExactKey.MIN_ODDS;
  }

  private void checkPartition(byte[] key, int partition) {
    if (!pending.contains(Kind.PARTITION)) {
      return;
    }
    isCrc32 = isCrc32 && ExactKey.crc32Partition(key, partitions) == partition;
    if (KeyPartitioner.partitionOf(key, partitions) != partition && mayBeChance()) {
      strayKeys.add(ByteBuffer.wrap(key));
    }
    if (!strayKeys.isEmpty() && !isCrc32) {
      warnOfPartition();
    }
  }

  private void warnOfPartition() {
    warn(
        Kind.PARTITION,
        "Keys go to other partitions of "
            + topic
            + " than a producer would choose. Their later records would not be in order with these, and compaction would keep both.");
  }

  private void checkTime(long timestampMs, long nowMs) {
    if (pending.contains(Kind.TIME_UNIT)
        && (OffsetTimestampParser.isSeconds(timestampMs) || timestampMs - nowMs > MAX_AHEAD_MS)) {
      warn(
          Kind.TIME_UNIT,
          "Timestamps are in milliseconds, so "
              + timestampMs
              + (timestampMs < nowMs ? " is in 1970." : " is in the future."));
    }
    if (timestampMs < 0 || timestampMs > nowMs || !pending.contains(Kind.RETENTION)) {
      return;
    } else if (!retentionAsked) {
      retentionAsked = true;
      retentionMs = retention.get();
    }
    long limitMs = retentionMs == null ? DEFAULT_RETENTION_MS : retentionMs;
    if (limitMs >= 0 && nowMs - timestampMs > limitMs) {
      warn(
          Kind.RETENTION,
          "A record is %s old, and the %s is %s. The brokers may delete such records at once."
              .formatted(
                  NumberAndTimeFormatter.duration(nowMs - timestampMs),
                  retentionMs == null ? "usual retention.ms" : "retention.ms of " + topic,
                  NumberAndTimeFormatter.duration(limitMs)));
    }
  }

  private void checkSchema(
      Kind kind,
      String field,
      byte @Nullable [] bytes,
      String idHeader,
      List<RecordHeader> headers) {
    if (bytes == null
        || !pending.contains(kind)
        || Framing.schemaId(ByteBuffer.wrap(bytes)).isPresent()
        || headers.stream().anyMatch(header -> header.key().equals(idHeader))) {
      return;
    }
    String subject = topic + "-" + field;
    if (hasSubject.test(subject)) {
      warn(
          kind,
          "The %s is sent without a schema, but the registry has the subject %s. Consumers that expect a schema will fail at it."
              .formatted(field, subject));
    }
    skip(kind);
  }

  private void warn(Kind kind, String text) {
    if (pending.remove(kind)) {
      onWarning.accept(kind, text);
    }
  }
}
