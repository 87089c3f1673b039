package io.castellan.server.console.brokers;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.client.ConfigResource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The web console's view of one broker's config or of the cluster-wide broker defaults, with
 * methods to update it.
 *
 * <p>Config values may be secrets, so confirmation and result messages never include them.
 */
public record BrokerConfigEditor(List<ConfigResource.ConfigEntry> configs) {
  /** The config resource for the cluster-wide default broker config. */
  public static final ConfigResource DEFAULTS = new ConfigResource(ConfigTarget.ALL_BROKERS);

  record BrokerKey(int id, String key) {
    BrokerKey {
      key = checked(key);
    }
  }

  record BrokerValue(int id, String key, @Nullable String value) {
    BrokerValue {
      key = checked(key);
    }
  }

  record DefaultKey(String key) {
    DefaultKey {
      key = checked(key);
    }
  }

  record DefaultValue(String key, @Nullable String value) {
    DefaultValue {
      key = checked(key);
    }
  }

  /**
   * Validates a config key name. Key names are logged, so this rejects a {@code key=secret} pair
   * typed into the key field by mistake.
   */
  private static String checked(String key) {
    if (!key.strip().matches("[\\w.-]{1,255}")) {
      throw OperationException.badRequest(
          "A config key has up to 255 letters, digits, dots, underscores and hyphens.");
    }
    return key.strip();
  }

  static BrokerConfigEditor fetch(UserSession session, ConfigResource resource) {
    return new BrokerConfigEditor(resource.describe(session.kafka()));
  }

  /**
   * Sets a broker config key. A null value is stored as the empty string, because the console's
   * forms cannot submit an empty string.
   */
  static String set(
      UserSession session, ConfigResource resource, String key, @Nullable String value) {
    resource.alter(session.kafka(), key, Objects.requireNonNullElse(value, ""));
    return "Changed " + key + " of " + resource + ".";
  }

  static String reset(UserSession session, ConfigResource resource, String key) {
    resource.alter(session.kafka(), key, null);
    return "Reset " + key + " of " + resource + ".";
  }

  /**
   * Returns a warning if changing this config key can lose records or lock out clients, otherwise
   * null. Never return a warning for a secret key: the console shows the warning in a confirmation
   * form that contains the new value.
   */
  static @Nullable String consequencesOfChanging(String key) {
    return switch (key) {
      case "log.retention.ms", "log.retention.bytes", "log.cleanup.policy" ->
          "This applies to every topic that does not override it, and may delete records.";
      case "unclean.leader.election.enable" ->
          "An unclean leader election can lose acknowledged records.";
      case "listeners", "advertised.listeners", "listener.security.protocol.map" ->
          "A wrong value can make the broker unreachable, also for this console.";
      default -> null;
    };
  }
}
