package io.castellan.server.ops.brokers;

import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.ReplicationThrottleConfigKeys;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.ops.client.ConfigUnits;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Knows which keys of a broker's config can be changed, and which changes are dangerous. */
public final class BrokerConfigKeys {
  static final String UNSET = "(not set)";

  private static final Pattern COARSE =
      Pattern.compile("(log\\.(?:retention|roll|roll\\.jitter))\\.(hours|minutes)");
  private static final Pattern FURTHER_KEY = Pattern.compile(",\\s*([\\w.-]+)=");

  private BrokerConfigKeys() {}

  /** Validates a key's name. Names are logged, so {@code key=secret} must not pass for one. */
  public static String checked(String key) {
    if (!key.strip().matches("[\\w.-]{1,255}")) {
      throw OperationException.badRequest(
          "A config key has up to 255 letters, digits, dots, underscores and hyphens.");
    }
    return key.strip();
  }

  /** Returns the edit that sets a value, which may have a unit. No error quotes the value. */
  public static ConfigEdit edit(String name, String value) {
    String key = checked(name);
    // A broker would take the list syntax of kafka-configs.sh for a part of the value.
    for (Matcher further = FURTHER_KEY.matcher(value); further.find(); ) {
      if (definition(further.group(1)) != null) {
        throw OperationException.badRequest(
            "Give "
                + key
                + " and "
                + further.group(1)
                + " separately, without a comma between them.");
      }
    }
    ConfigKey known = definition(key);
    if (known != null && !known.isSensitive() && value.matches("\\[.*]")) {
      throw OperationException.badRequest("Give the value of " + key + " without brackets.");
    }
    return new ConfigEdit(key, ConfigUnits.toPlain(key, value));
  }

  /**
   * Returns a warning if changing this key can lose records or lock out clients, and otherwise
   * null. A secret key must have none, because the console's question repeats the new value in its
   * form.
   */
  public static @Nullable String riskOfChanging(String key) {
    return switch (key) {
      case "log.retention.ms",
          "log.retention.bytes",
          "log.cleanup.policy",
          "log.cleaner.delete.retention.ms",
          "log.cleaner.min.compaction.lag.ms" ->
          "This applies to every topic that does not override it, and may delete records.";
      case "unclean.leader.election.enable" ->
          "An unclean leader election can lose acknowledged records.";
      case "listeners", "advertised.listeners", "listener.security.protocol.map" ->
          "A wrong value can make the broker unreachable, also for the request that would undo it.";
      default -> null;
    };
  }

  /** Says that there is no such key, and which may have been meant. */
  public static String absence(String key, Collection<String> known) {
    ConfigKey ofTopic = ConfigTable.topic().find(key);
    if (ofTopic != null && !ofTopic.inherits().isEmpty() && definition(key) == null) {
      return key
          + " is a topic's key. The brokers' default for it is "
          + ofTopic.inherits().get(0)
          + ".";
    }
    String plain = Settings.withoutListener(key);
    String nearest = definition(key) == null ? ConfigNameTypoSuggester.nearest(plain, known) : null;
    return "The brokers do not know the key "
        + key
        + (nearest == null
            ? "."
            : ". Did you mean " + key.substring(0, key.length() - plain.length()) + nearest + "?");
  }

  /**
   * Returns why the brokers would store a key and never read it, or null if one of them knows it.
   *
   * @param listeners the listeners' names in lower case
   * @param anyCastellan whether a broker is Castellan, which obeys more keys than it may list
   */
  static @Nullable String whyUnknown(
      String key, List<BrokerSetting> settings, Set<String> listeners, boolean anyCastellan) {
    String listener = Settings.listenerOf(key);
    if (listener != null && !listeners.contains(listener)) {
      return "There is no listener "
          + listener
          + ". In a key, the listeners are "
          + String.join(", ", listeners)
          + ".";
    }
    Set<String> known = new TreeSet<>(ReplicationThrottleConfigKeys.names());
    if (anyCastellan) {
      known.addAll(ConfigTable.broker().names());
    }
    // A broker also lists the unknown keys that are set, and hides their values.
    settings.stream()
        .filter(each ->
            !each.sensitive()
                || each.source() == ConfigResource.Source.DEFAULT
                || definition(each.name()) != null)
        .forEach(each -> known.add(each.name()));
    return known.contains(Settings.withoutListener(key)) || key.startsWith("config.providers")
        ? null
        : absence(key, known);
  }

  /** Throws if a key needs a restart. A later release may have made it dynamic, and says so. */
  static void requireDynamic(String key, List<BrokerSetting> settings) {
    if (DynamicBrokerConfigKeys.isReadOnly(key)
        && settings.stream().noneMatch(each -> each.name().equals(key) && !each.readOnly())) {
      Matcher coarse = COARSE.matcher(key);
      throw OperationException.badRequest(
          key
              + " cannot change while a broker runs. "
              + (coarse.matches()
                  ? "Set " + coarse.group(1) + ".ms, which overrides it."
                  : "Set it in server.properties, and restart the broker."));
    }
  }

  /** Returns whether a value must not be shown. An unknown key may be a plug-in's password. */
  static boolean isSecret(String key) {
    ConfigKey known = definition(key);
    return known == null
        ? !ReplicationThrottleConfigKeys.names().contains(key)
        : known.isSensitive();
  }

  static String display(String key, @Nullable String value, boolean secret) {
    if (secret) {
      return "(hidden)";
    } else if (value == null || value.isEmpty()) {
      return value == null ? UNSET : "(empty)";
    }
    String withUnit = ConfigUnits.toReadable(key, value);
    return withUnit == null ? value : value + " (" + withUnit + ")";
  }

  private static @Nullable ConfigKey definition(String key) {
    return ConfigTable.broker().find(Settings.withoutListener(key));
  }
}
