package io.castellan.server.config.dynamic;

import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.GroupConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.ValueType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One config entry of a DescribeConfigs response.
 *
 * @param name the key
 * @param type the value type, or null for an unknown key
 * @param value the effective value, or a dynamic value that is skipped as invalid; null if the key
 *     is unset, sensitive or unknown
 * @param source where the value comes from
 * @param sensitive whether the value is redacted
 * @param readOnly whether the key can only be changed in the file
 * @param synonyms the value from every source that sets it, in order of precedence
 * @param documentation a one-sentence description; empty for an unknown key
 */
public record ConfigDescription(
    String name,
    @Nullable ValueType type,
    @Nullable String value,
    ConfigSource source,
    boolean sensitive,
    boolean readOnly,
    List<Synonym> synonyms,
    String documentation) {

  /** A DescribeConfigs synonym: a config value and the source that sets it. */
  public record Synonym(String name, @Nullable String value, ConfigSource source) {}

  // Keys that configure the same thing in different units or scopes, in order of precedence.
  private static final List<List<String>> SYNONYM_GROUPS =
      List.of(
          List.of("log.roll.ms", "log.roll.hours"),
          List.of("log.roll.jitter.ms", "log.roll.jitter.hours"),
          List.of("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
          List.of("log.flush.interval.ms", "log.flush.scheduler.interval.ms"));

  /** Describes a topic's config. */
  public static List<ConfigDescription> ofTopic(
      Map<String, String> overrides, BrokerConfigLayers layers) {
    Settings topic = TopicConfig.settings(StoredConfigs.requested(overrides), layers.effective());
    List<ConfigKey> keys = new ArrayList<>(ConfigTable.topic().keys());
    keys.removeIf(key -> !layers.lists(key) && !topic.isSet(key.name()));
    return ofEntity(topic, keys, ConfigSource.TOPIC, layers);
  }

  /**
   * Describes a group's config: the keys that Apache Kafka lists, plus any internal key that is
   * set.
   */
  public static List<ConfigDescription> ofGroup(
      Map<String, String> overrides, BrokerConfigLayers layers) {
    Settings group = GroupConfig.settings(overrides, layers.effective());
    List<ConfigKey> keys = new ArrayList<>(ConfigTable.group().keys());
    keys.removeIf(key -> key.line().equals("internal") && !group.isSet(key.name()));
    return ofEntity(group, keys, ConfigSource.GROUP, layers);
  }

  /** Describes the config of a client metrics subscription. */
  public static List<ConfigDescription> ofClientMetrics(
      Map<String, String> overrides, BrokerConfigLayers layers) {
    ConfigTable table = ConfigTable.clientMetrics();
    return ofEntity(
        Settings.of(table, overrides), table.keys(), ConfigSource.CLIENT_METRICS, layers);
  }

  private static List<ConfigDescription> ofEntity(
      Settings entity, List<ConfigKey> keys, ConfigSource entitySource, BrokerConfigLayers layers) {
    List<ConfigDescription> all = new ArrayList<>();
    for (ConfigKey key : keys) {
      String value = displayValue(key, entity.text(key.name()));
      List<Synonym> synonyms = new ArrayList<>();
      if (entity.isSet(key.name())) {
        synonyms.add(new Synonym(key.name(), value, entitySource));
      }
      if (!key.inherits().isEmpty()) {
        synonyms.addAll(synonyms(key.inherits().get(0), layers));
      }
      if (entitySource == ConfigSource.GROUP && key.defaultText() != null) {
        // For a group config, the DEFAULT synonym shows the group key's own default, even if the
        // broker key that it inherits from has a different default.
        String name = key.inherits().isEmpty() ? key.name() : key.inherits().get(0);
        synonyms.removeIf(synonym -> synonym.source() == ConfigSource.DEFAULT);
        synonyms.add(new Synonym(name, displayValue(key, key.defaultText()), ConfigSource.DEFAULT));
      }
      all.add(describe(key, value, synonyms, false));
    }
    return all;
  }

  /** Describes a broker's loggers and their levels. */
  public static List<ConfigDescription> ofLoggers(Map<String, String> levels) {
    List<ConfigDescription> all = new ArrayList<>();
    levels.forEach((name, level) ->
        all.add(
            new ConfigDescription(
                name, null, level, ConfigSource.BROKER_LOGGER, false, false, List.of(), "")));
    return all;
  }

  /** Describes all broker keys and any other key that is set, sorted by name. */
  public static List<ConfigDescription> ofBroker(BrokerConfigLayers layers) {
    Settings effective = layers.effective();
    Set<String> names = new TreeSet<>(effective.originals().keySet());
    names.addAll(layers.dynamicDefault().keySet());
    names.addAll(layers.dynamicBroker().keySet());
    for (ConfigKey key : effective.table().keys()) {
      if (layers.lists(key)) {
        names.add(key.name());
      }
    }
    List<ConfigDescription> all = new ArrayList<>();
    for (String name : names) {
      ConfigKey key = layers.definition(Settings.withoutListener(name));
      List<Synonym> synonyms = synonyms(name, layers);
      if (key == null) {
        all.add(describeUnlisted(name, synonyms, layers));
      } else {
        String text = effective.originals().getOrDefault(name, key.defaultText());
        boolean isDynamic =
            layers.dynamicBroker().containsKey(name) || layers.dynamicDefault().containsKey(name);
        String value = isDynamic ? synonyms.get(0).value() : displayValue(key, text);
        ConfigDescription described = describe(key, value, synonyms, key.isReadOnly());
        all.add(described.withName(name));
      }
    }
    return all;
  }

  /**
   * Returns the DescribeConfigs entries for the cluster-wide dynamic broker defaults, without
   * values from other sources.
   */
  public static List<ConfigDescription> ofBrokerDefaults(BrokerConfigLayers layers) {
    List<ConfigDescription> all = new ArrayList<>();
    for (Map.Entry<String, String> entry : layers.dynamicDefault().entrySet()) {
      String name = entry.getKey();
      ConfigKey key = layers.definition(Settings.withoutListener(name));
      List<Synonym> synonyms =
          synonyms(name, layers).stream()
              .filter(s -> s.source() == ConfigSource.DYNAMIC_DEFAULT)
              .toList();
      all.add(
          key == null
              ? describeUnlisted(name, synonyms, layers)
              : describe(key, displayValue(key, entry.getValue()), synonyms, key.isReadOnly())
                  .withName(name));
    }
    return all;
  }

  private ConfigDescription withName(String newName) {
    return new ConfigDescription(
        newName, type, value, source, sensitive, readOnly, synonyms, documentation);
  }

  private static ConfigDescription describe(
      ConfigKey key, @Nullable String value, List<Synonym> synonyms, boolean readOnly) {
    return new ConfigDescription(
        key.name(),
        key.type(),
        value,
        source(synonyms),
        key.isSensitive(),
        readOnly,
        List.copyOf(synonyms),
        key.meaning());
  }

  /** Describes a config key that is set but that the broker does not know. */
  private static ConfigDescription describeUnlisted(
      String name, List<Synonym> synonyms, BrokerConfigLayers layers) {
    if (name.startsWith(BalanceKeys.PREFIX)) {
      // Older releases of kafka-configs.sh refuse to alter a config that has a redacted value.
      return new ConfigDescription(
          name,
          null,
          synonyms.get(0).value(),
          source(synonyms),
          false,
          false,
          synonyms,
          BalanceKeys.DOCUMENTATION);
    }
    ConfigKey rate = ReplicationThrottleConfigKeys.find(name);
    return rate == null
        ? unknown(name, synonyms)
        : describe(rate, synonyms.get(0).value(), synonyms, !layers.isKafka4());
  }

  // Apache Kafka redacts the value of an unknown key, because it might be a plugin's password.
  private static ConfigDescription unknown(String name, List<Synonym> synonyms) {
    List<Synonym> redacted =
        synonyms.stream().map(s -> new Synonym(s.name(), null, s.source())).toList();
    return new ConfigDescription(name, null, null, source(synonyms), true, true, redacted, "");
  }

  private static ConfigSource source(List<Synonym> synonyms) {
    return synonyms.isEmpty() ? ConfigSource.DEFAULT : synonyms.get(0).source();
  }

  /**
   * Returns the DescribeConfigs synonyms of a broker config key, in order of precedence. As in
   * Apache Kafka, the list starts at the first value that is set under the key's own name. For
   * example, {@code log.retention.ms} has no synonyms if only {@code log.retention.hours} is set.
   */
  private static List<Synonym> synonyms(String name, BrokerConfigLayers layers) {
    List<String> group = synonymGroup(name);
    List<Synonym> found = new ArrayList<>();
    for (ConfigSource source : ConfigSource.values()) {
      for (String synonymName : group) {
        String text = text(synonymName, source, layers);
        if (text != null && (!found.isEmpty() || synonymName.equals(name))) {
          ConfigKey key = layers.definition(Settings.withoutListener(synonymName));
          found.add(new Synonym(synonymName, key == null ? text : displayValue(key, text), source));
        }
      }
    }
    return found;
  }

  private static List<String> synonymGroup(String name) {
    String plain = Settings.withoutListener(name);
    if (!plain.equals(name)) {
      return List.of(name, plain);
    }
    for (List<String> group : SYNONYM_GROUPS) {
      if (group.contains(name)) {
        return group;
      }
    }
    return List.of(name);
  }

  private static @Nullable String text(
      String name, ConfigSource source, BrokerConfigLayers layers) {
    ConfigKey key = layers.definition(name);
    return switch (source) {
      case TOPIC, GROUP, CLIENT_METRICS, BROKER_LOGGER -> null;
      case DYNAMIC_BROKER -> layers.dynamicBroker().get(name);
      case DYNAMIC_DEFAULT -> layers.dynamicDefault().get(name);
      case STATIC_BROKER -> layers.file().originals().get(name);
      case DEFAULT -> key == null ? null : key.defaultText();
    };
  }

  /**
   * Formats a value as Apache Kafka does: trimmed, with lists joined by commas, and null if
   * sensitive. An invalid value is returned unchanged.
   */
  private static @Nullable String displayValue(ConfigKey key, @Nullable String text) {
    if (text == null || key.isSensitive()) {
      return null;
    }
    Object value;
    try {
      value = key.type().parse(key.name(), text);
    } catch (ConfigException e) {
      return text;
    }
    return value instanceof List<?> list
        ? String.join(",", list.stream().map(String::valueOf).toList())
        : String.valueOf(value);
  }
}
