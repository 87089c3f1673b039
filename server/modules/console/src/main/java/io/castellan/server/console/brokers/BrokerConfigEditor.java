package io.castellan.server.console.brokers;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.brokers.BrokerConfigChange;
import io.castellan.server.ops.brokers.BrokerConfigKeys;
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
      key = BrokerConfigKeys.checked(key);
    }
  }

  record BrokerValue(int id, String key, @Nullable String value) {
    BrokerValue {
      key = BrokerConfigKeys.checked(key);
    }
  }

  record DefaultKey(String key) {
    DefaultKey {
      key = BrokerConfigKeys.checked(key);
    }
  }

  record DefaultValue(String key, @Nullable String value) {
    DefaultValue {
      key = BrokerConfigKeys.checked(key);
    }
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
    ConfigEdit edit = BrokerConfigKeys.edit(key, Objects.requireNonNullElse(value, ""));
    return change(session, resource, edit, "Changed");
  }

  static String reset(UserSession session, ConfigResource resource, String key) {
    return change(session, resource, new ConfigEdit(key, null), "Reset");
  }

  private static String change(
      UserSession session, ConfigResource resource, ConfigEdit edit, String verb) {
    var change = BrokerConfigChange.plan(session.kafka(), resource.target(), List.of(edit), false);
    change.apply(session.kafka(), session.kafka().briefBarrier());
    String result =
        change.absent().getOrDefault(edit.key(), verb + " " + edit.key() + " of " + resource);
    return (result + ". " + String.join(" ", change.warnings())).strip();
  }
}
