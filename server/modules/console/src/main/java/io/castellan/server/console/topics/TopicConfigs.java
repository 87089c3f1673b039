package io.castellan.server.console.topics;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.ops.client.ConfigUnits;
import io.castellan.server.ops.topics.TopicGuard;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A topic's effective config as the web console shows it. This class also holds the console actions
 * that change the config.
 */
public record TopicConfigs(List<ConfigResource.ConfigEntry> configs) {

  /** One config key of a topic. */
  record Key(String topic, String key) {}

  /**
   * A new value for a config key.
   *
   * @param value null for the empty string; a duration or size may have a unit
   */
  record Change(String topic, String key, @Nullable String value) {
    Change {
      // A wrong unit is reported before the user is asked to confirm.
      var _ = ConfigUnits.toPlain(key, Objects.requireNonNullElse(value, ""));
    }

    String valueOrEmpty() {
      return Objects.requireNonNullElse(value, "");
    }
  }

  static TopicConfigs fetch(UserSession session, TopicRoutes.TopicName input) {
    return new TopicConfigs(ConfigResource.topic(input.topic()).describe(session.kafka()));
  }

  static String set(UserSession session, Change input, TopicGuard guard) {
    guard.checkConfig(session.kafka(), input.topic(), input.key());
    ConfigResource.topic(input.topic()).alter(session.kafka(), input.key(), input.valueOrEmpty());
    String plain = ConfigUnits.toPlain(input.key(), input.valueOrEmpty());
    return "Set "
        + input.key()
        + " to "
        + plain
        + (plain.equals(input.valueOrEmpty()) ? "." : " (" + input.value() + ").");
  }

  static String reset(UserSession session, Key input, TopicGuard guard) {
    guard.checkConfig(session.kafka(), input.topic(), input.key());
    ConfigResource.topic(input.topic()).alter(session.kafka(), input.key(), null);
    return "Reset " + input.key() + " to its default.";
  }
}
