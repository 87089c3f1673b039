package io.castellan.server.kafka.broker;

import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Resolves a topic's log config: its overrides on top of the broker's defaults. Thread-safe. */
final class LogConfigResolver {
  private static final Logger log = LoggerFactory.getLogger(LogConfigResolver.class);

  private static final String POLICY = "cleanup.policy";

  /**
   * A cached topic log config and the inputs that produced it.
   *
   * @param topic null if any topic with the same config overrides may reuse this entry. If an
   *     override is invalid, this is the topic's name, so that each affected topic logs its own
   *     warning
   */
  private record CacheEntry(
      @Nullable String topic, Map<String, String> overrides, Settings broker, TopicConfig config) {
    boolean matches(String otherTopic, Map<String, String> otherOverrides, Settings currentBroker) {
      return broker == currentBroker
          && overrides.equals(otherOverrides)
          && (topic == null || topic.equals(otherTopic));
    }
  }

  /**
   * The most recently computed topic log config. Caching one entry is enough, because a topic's
   * partitions request their config one after another, and most topics have no overrides.
   */
  private volatile @Nullable CacheEntry last;

  /**
   * Returns a topic's log config. An invalid value is logged and skipped on its own, because
   * dropping the other overrides, such as unlimited retention, could delete records.
   *
   * @param overrides the topic's stored overrides
   */
  TopicConfig resolve(String topic, Map<String, String> overrides, Settings broker) {
    return parse(topic, LogCluster.isPrivate(topic) ? pinned(topic, overrides) : overrides, broker);
  }

  /** A config can also be written to its znode, so a private topic's records do not rely on it. */
  private static Map<String, String> pinned(String topic, Map<String, String> overrides) {
    Map<String, String> pinned = new HashMap<>(overrides);
    if (LogCluster.isDense(topic)) {
      pinned.put(POLICY, "delete");
    } else {
      // A tombstone goes only with the start of the log, after a snapshot. A replica that was away
      // therefore fetches either the tombstone or the whole log.
      pinned.put(POLICY, "compact,delete");
      pinned.put("delete.retention.ms", Long.toString(Long.MAX_VALUE));
      pinned.put("file.delete.delay.ms", "0");
    }
    pinned.put("retention.ms", "-1");
    pinned.put("retention.bytes", "-1");
    pinned.put("compression.type", "producer");
    pinned.put("max.message.bytes", Integer.toString(LogCluster.MAX_BATCH_BYTES));
    if (!topic.equals("__amqp_classic")) {
      pinned.put("flush.messages", "1");
    }
    return pinned;
  }

  private TopicConfig parse(String topic, Map<String, String> overrides, Settings broker) {
    if (overrides.containsKey(TopicTiering.KEY) && isNeverTiered(topic)) {
      Map<String, String> local = new HashMap<>(overrides);
      local.remove(TopicTiering.KEY);
      return parse(topic, local, broker);
    }
    CacheEntry cached = last;
    if (cached != null && cached.matches(topic, overrides, broker)) {
      return cached.config;
    }
    List<String> problems = new ArrayList<>();
    Map<String, String> usable = TopicConfig.usable(overrides, problems::add);
    for (String problem : problems) {
      log.error("Skipping invalid topic config topic={} reason={}", topic, problem);
    }
    if (!problems.isEmpty()) {
      keepRecords(overrides, usable);
    }
    TopicConfig config = TopicConfig.of(usable, broker);
    last = new CacheEntry(problems.isEmpty() ? null : topic, Map.copyOf(overrides), broker, config);
    return config;
  }

  /**
   * Replaces each skipped override that governs deletion with a value that deletes nothing. The
   * broker's default may be shorter than what the topic asked for.
   */
  private static void keepRecords(Map<String, String> overrides, Map<String, String> usable) {
    boolean policySkipped =
        overrides.containsKey(POLICY) && usable.putIfAbsent(POLICY, "delete") == null;
    for (String limit : List.of("retention.ms", "retention.bytes")) {
      if (policySkipped || (overrides.containsKey(limit) && !usable.containsKey(limit))) {
        usable.put(limit, "-1");
      }
    }
  }

  /** Returns true for the topics that the broker reads from its own disk. They ignore the key. */
  private static boolean isNeverTiered(String topic) {
    return TopicNames.isInternal(topic)
        || LogCluster.isPrivate(topic)
        || topic.equals(UnsupportedTopics.METADATA_TOPIC);
  }
}
