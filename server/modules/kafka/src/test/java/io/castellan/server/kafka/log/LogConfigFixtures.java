package io.castellan.server.kafka.log;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import java.util.HashMap;
import java.util.Map;

/** Creates log configs for tests, using the default broker config. */
public final class LogConfigFixtures {
  /** The config of a topic with no overrides. */
  public static final TopicConfig DEFAULTS = with(Map.of());

  private LogConfigFixtures() {}

  /** Returns the config of a tiered topic with these further overrides. */
  public static TopicConfig tiered(Map<String, String> overrides) {
    Map<String, String> topic = new HashMap<>(overrides);
    topic.put("remote.storage.enable", "true");
    return TopicConfig.of(
        topic,
        Settings.of(
            ConfigTable.broker(),
            Map.of(
                "remote.log.storage.system.enable",
                "true",
                "remote.log.storage.manager.class.name",
                "io.aiven.kafka.tieredstorage.RemoteStorageManager")));
  }

  /** Returns the config of a topic with these overrides. */
  public static TopicConfig with(Map<String, String> topic) {
    return TopicConfig.of(topic, Settings.of(ConfigTable.broker(), Map.of()));
  }
}
