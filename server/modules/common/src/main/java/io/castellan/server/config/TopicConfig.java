package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The effective log config of one topic: its overrides on top of the broker's defaults. Immutable;
 * a config change replaces the instance.
 *
 * @param compact whether the cleanup policy includes compaction, so that every record needs a key
 * @param delete whether the cleanup policy deletes old segments
 * @param deleteRetentionMs how long a tombstone is retained after the first compaction that sees it
 * @param minCleanableDirtyRatio the dirty ratio at which a log is compacted
 * @param minCompactionLagMs the minimum time that a record stays uncompacted
 * @param maxCompactionLagMs the maximum time that a record stays uncompacted
 * @param compressionType {@code producer} or a codec name
 * @param fileDeleteDelayMs delay before a deleted segment's files are removed
 * @param flushMessages the number of records between fsyncs
 * @param flushMs the maximum time between fsyncs
 * @param indexIntervalBytes the approximate number of bytes between index entries
 * @param maxMessageBytes the maximum batch size after compression
 * @param logAppendTime whether records get the broker's timestamp instead of the producer's
 * @param timestampBeforeMaxMs how far a record's timestamp may be in the past
 * @param timestampAfterMaxMs how far a record's timestamp may be in the future
 * @param minInsyncReplicas the minimum ISR size for acks=all
 * @param preallocate whether a new segment file is preallocated
 * @param retentionBytes the retention size; -1 for no limit
 * @param retentionMs the retention time; -1 for no limit
 * @param segmentBytes the size at which a segment rolls
 * @param segmentIndexBytes the maximum size of an index; a full index rolls the segment
 * @param segmentMs the age at which a segment rolls
 * @param segmentJitterMs the maximum random jitter subtracted from that age
 * @param conversion the recompression and down-conversion config
 * @param tiering the tiered storage config
 * @param copyOf the topic that a mirror or a restore is copying into this one, or null
 */
public record TopicConfig(
    boolean compact,
    boolean delete,
    long deleteRetentionMs,
    double minCleanableDirtyRatio,
    long minCompactionLagMs,
    long maxCompactionLagMs,
    String compressionType,
    long fileDeleteDelayMs,
    long flushMessages,
    long flushMs,
    int indexIntervalBytes,
    int maxMessageBytes,
    boolean logAppendTime,
    long timestampBeforeMaxMs,
    long timestampAfterMaxMs,
    int minInsyncReplicas,
    boolean preallocate,
    long retentionBytes,
    long retentionMs,
    int segmentBytes,
    int segmentIndexBytes,
    long segmentMs,
    long segmentJitterMs,
    RecordConversion conversion,
    TopicTiering tiering,
    @Nullable String copyOf) {
  /** The key that marks a topic as an unfinished copy. */
  public static final String COPY_KEY = "castellan.copy.of";

  /** Creates the config of a topic that is not a copy. */
  public TopicConfig(
      boolean compact,
      boolean delete,
      long deleteRetentionMs,
      double minCleanableDirtyRatio,
      long minCompactionLagMs,
      long maxCompactionLagMs,
      String compressionType,
      long fileDeleteDelayMs,
      long flushMessages,
      long flushMs,
      int indexIntervalBytes,
      int maxMessageBytes,
      boolean logAppendTime,
      long timestampBeforeMaxMs,
      long timestampAfterMaxMs,
      int minInsyncReplicas,
      boolean preallocate,
      long retentionBytes,
      long retentionMs,
      int segmentBytes,
      int segmentIndexBytes,
      long segmentMs,
      long segmentJitterMs,
      RecordConversion conversion,
      TopicTiering tiering) {
    this(
        compact,
        delete,
        deleteRetentionMs,
        minCleanableDirtyRatio,
        minCompactionLagMs,
        maxCompactionLagMs,
        compressionType,
        fileDeleteDelayMs,
        flushMessages,
        flushMs,
        indexIntervalBytes,
        maxMessageBytes,
        logAppendTime,
        timestampBeforeMaxMs,
        timestampAfterMaxMs,
        minInsyncReplicas,
        preallocate,
        retentionBytes,
        retentionMs,
        segmentBytes,
        segmentIndexBytes,
        segmentMs,
        segmentJitterMs,
        conversion,
        tiering,
        null);
  }

  /** Creates the config of a topic that is not tiered. */
  public TopicConfig(
      boolean compact,
      boolean delete,
      long deleteRetentionMs,
      double minCleanableDirtyRatio,
      long minCompactionLagMs,
      long maxCompactionLagMs,
      String compressionType,
      long fileDeleteDelayMs,
      long flushMessages,
      long flushMs,
      int indexIntervalBytes,
      int maxMessageBytes,
      boolean logAppendTime,
      long timestampBeforeMaxMs,
      long timestampAfterMaxMs,
      int minInsyncReplicas,
      boolean preallocate,
      long retentionBytes,
      long retentionMs,
      int segmentBytes,
      int segmentIndexBytes,
      long segmentMs,
      long segmentJitterMs,
      RecordConversion conversion) {
    this(
        compact,
        delete,
        deleteRetentionMs,
        minCleanableDirtyRatio,
        minCompactionLagMs,
        maxCompactionLagMs,
        compressionType,
        fileDeleteDelayMs,
        flushMessages,
        flushMs,
        indexIntervalBytes,
        maxMessageBytes,
        logAppendTime,
        timestampBeforeMaxMs,
        timestampAfterMaxMs,
        minInsyncReplicas,
        preallocate,
        retentionBytes,
        retentionMs,
        segmentBytes,
        segmentIndexBytes,
        segmentMs,
        segmentJitterMs,
        conversion,
        TopicTiering.NONE);
  }

  /**
   * Returns a topic's effective config.
   *
   * @param overrides the topic's overrides, as stored in its znode
   * @param broker the broker config that supplies the defaults
   * @throws ConfigException naming the unknown key, or the key and its invalid value
   */
  public static TopicConfig of(Map<String, String> overrides, Settings broker) {
    Settings topic = settings(overrides, broker);
    List<String> policies = topic.getList("cleanup.policy");
    TopicTiering tiering = TopicTiering.of(topic, overrides.containsKey("cleanup.policy"), broker);
    return new TopicConfig(
        policies.contains("compact") && !tiering.enabled(),
        policies.contains("delete"),
        topic.getLong("delete.retention.ms"),
        topic.getDouble("min.cleanable.dirty.ratio"),
        topic.getLong("min.compaction.lag.ms"),
        topic.getLong("max.compaction.lag.ms"),
        topic.getText("compression.type"),
        topic.getLong("file.delete.delay.ms"),
        topic.getLong("flush.messages"),
        topic.getLong("flush.ms"),
        topic.getInt("index.interval.bytes"),
        topic.getInt("max.message.bytes"),
        topic.getText("message.timestamp.type").equals("LogAppendTime"),
        timestampLimit(topic, "message.timestamp.before.max.ms"),
        timestampLimit(topic, "message.timestamp.after.max.ms"),
        topic.getInt("min.insync.replicas"),
        topic.getBoolean("preallocate"),
        topic.getLong("retention.bytes"),
        topic.getLong("retention.ms"),
        topic.isSet("internal.segment.bytes")
            ? Math.max(0, topic.getInt("internal.segment.bytes"))
            : topic.getInt("segment.bytes"),
        topic.getInt("segment.index.bytes"),
        topic.getLong("segment.ms"),
        topic.getLong("segment.jitter.ms"),
        RecordConversion.of(topic),
        tiering,
        topic.getString(COPY_KEY));
  }

  /**
   * Returns a copy under which a log keeps its remote part: nothing is uploaded, compacted or
   * expired.
   */
  public TopicConfig keepingBothTiers() {
    return new TopicConfig(
        false,
        delete,
        deleteRetentionMs,
        minCleanableDirtyRatio,
        minCompactionLagMs,
        maxCompactionLagMs,
        compressionType,
        fileDeleteDelayMs,
        flushMessages,
        flushMs,
        indexIntervalBytes,
        maxMessageBytes,
        logAppendTime,
        timestampBeforeMaxMs,
        timestampAfterMaxMs,
        minInsyncReplicas,
        preallocate,
        -1,
        -1,
        segmentBytes,
        segmentIndexBytes,
        segmentMs,
        segmentJitterMs,
        conversion,
        TopicTiering.READ_ONLY,
        copyOf);
  }

  /**
   * Returns the valid entries of a topic's stored config. Unknown keys are skipped silently,
   * because another release may have written them.
   *
   * @param onProblem receives a one-line message with the key and value of each invalid entry
   */
  public static Map<String, String> usable(Map<String, String> stored, Consumer<String> onProblem) {
    Map<String, String> usable = new TreeMap<>();
    stored.forEach((name, text) -> {
      ConfigKey key = ConfigTable.topic().find(name);
      if (key != null) {
        try {
          key.parse(text);
          usable.put(name, text);
        } catch (ConfigException e) {
          onProblem.accept(e.getMessage());
        }
      }
    });
    return usable;
  }

  /**
   * Returns a topic's overrides on top of the broker's defaults. {@link Settings#text} gives the
   * effective value of any key.
   *
   * @throws ConfigException naming the unknown key, or the key and its invalid value
   */
  public static Settings settings(Map<String, String> overrides, Settings broker) {
    for (String name : overrides.keySet()) {
      if (ConfigTable.topic().find(name) == null) {
        throw new ConfigException("Unknown topic config name: " + name);
      }
    }
    return Settings.of(ConfigTable.topic(), overrides, key -> inherited(key, broker));
  }

  /**
   * Returns the limit on how far a timestamp may be in the past or future. {@code
   * message.timestamp.before.max.ms} and {@code message.timestamp.after.max.ms} override the older
   * {@code message.timestamp.difference.max.ms}, unless they are set to unlimited (KIP-937).
   */
  private static long timestampLimit(Settings topic, String name) {
    long limit = topic.getLong(name);
    return limit != Long.MAX_VALUE ? limit : topic.getLong("message.timestamp.difference.max.ms");
  }

  /**
   * Returns the value that a topic key inherits from the broker, converted to the topic key's unit.
   */
  static @Nullable String inherited(ConfigKey key, Settings broker) {
    String brokerKey = inheritedFrom(key, broker);
    if (brokerKey == null) {
      return key.defaultText();
    }
    String text = broker.text(brokerKey);
    if (text == null) {
      return null;
    }
    long unitMs =
        brokerKey.endsWith(".hours") ? 3_600_000 : brokerKey.endsWith(".minutes") ? 60_000 : 0;
    if (brokerKey.equals("log.retention.ms") && broker.getLong(brokerKey) < 0) {
      return "-1";
    }
    if (unitMs == 0) {
      return text;
    }
    long value = Long.parseLong(text.trim());
    return Long.toString(value < 0 ? -1 : value * unitMs);
  }

  /**
   * Returns the name of the broker config key that supplies a topic config's default. If there are
   * several, such as {@code log.retention.ms} and {@code log.retention.hours}, returns the first
   * that is set, or the last if none is set. Returns null if no broker key supplies the default.
   */
  static @Nullable String inheritedFrom(ConfigKey key, Settings broker) {
    String last = null;
    for (String name : key.inherits()) {
      if (broker.isSet(name)) {
        return name;
      }
      last = name;
    }
    return last;
  }
}
