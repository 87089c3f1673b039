package io.castellan.server.kafka.broker;

import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.LogConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves a topic's log config: the overrides in its znode on top of the broker's defaults.
 * Thread-safe.
 */
final class LogConfigs {
  private static final Logger log = LoggerFactory.getLogger(LogConfigs.class);

  /**
   * A resolved config and the inputs that produced it.
   *
   * @param topic the only topic that the entry applies to, if an invalid value was logged for it;
   *     null if it applies to any topic with the same overrides
   */
  private record Made(
      @Nullable String topic, Map<String, String> stored, Settings broker, LogConfig config) {
    boolean isFor(String other, Map<String, String> theirs, Settings now) {
      return broker == now && stored.equals(theirs) && (topic == null || topic.equals(other));
    }
  }

  /**
   * One cache entry is enough: a topic's partitions are resolved consecutively, and most topics
   * have no overrides.
   */
  private volatile @Nullable Made last;

  /**
   * Returns a topic's log config. An invalid value is logged and skipped on its own, because
   * dropping the other overrides, such as unlimited retention, could delete records.
   *
   * @param stored the overrides from the topic's znode
   */
  LogConfig of(String topic, Map<String, String> stored, Settings broker) {
    Made known = last;
    if (known != null && known.isFor(topic, stored, broker)) {
      return known.config;
    }
    List<String> problems = new ArrayList<>();
    Map<String, String> usable = TopicConfig.usable(stored, problems::add);
    for (String problem : problems) {
      log.error("Skipping invalid topic config topic={} reason={}", topic, problem);
    }
    LogConfig config = LogConfig.of(TopicConfig.of(usable, broker));
    last = new Made(problems.isEmpty() ? null : topic, Map.copyOf(stored), broker, config);
    return config;
  }
}
