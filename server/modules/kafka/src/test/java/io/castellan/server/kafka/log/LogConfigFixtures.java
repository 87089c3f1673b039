package io.castellan.server.kafka.log;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import java.util.Map;

/** Creates log configs for tests, using the default broker config. */
public final class LogConfigFixtures {
  /** The config of a topic with no overrides. */
  public static final TopicConfig DEFAULTS = with(Map.of());

  private LogConfigFixtures() {}

  /** Returns the config of a topic with these overrides. */
  public static TopicConfig with(Map<String, String> topic) {
    return TopicConfig.of(topic, Settings.of(ConfigTable.broker(), Map.of()));
  }
}
