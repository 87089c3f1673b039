package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Resolves and validates per-group config overrides against the bounds that the broker sets. */
public final class GroupConfig {
  /** The config key prefixes of consumer, share and streams groups. */
  private static final List<String> GROUP_TYPE_PREFIXES =
      List.of("consumer.", "share.", "streams.");

  private static final String BY_DURATION = "by_duration:";
  private static final String DLQ_TOPIC_KEY = "errors.deadletterqueue.topic.name";

  private GroupConfig() {}

  /**
   * Returns a group's effective config.
   *
   * @param overrides the group's overrides, as stored in its znode
   * @param broker the broker config that supplies the defaults
   * @throws ConfigException naming the unknown key, or the key and its invalid value
   */
  public static Settings settings(Map<String, String> overrides, Settings broker) {
    for (String name : overrides.keySet()) {
      if (ConfigTable.group().find(name) == null) {
        throw new ConfigException("Unknown group config name: " + name);
      }
      // A group's records hold some of the values. APPEND or a znode can make them longer than
      // that.
      if (overrides.getOrDefault(name, "").getBytes(UTF_8).length > Short.MAX_VALUE) {
        throw new ConfigException(name + " exceeds the maximum value size of 32767 bytes.");
      }
    }
    return Settings.of(ConfigTable.group(), overrides, key -> inherited(key, broker));
  }

  /**
   * Returns a group's overrides with each number moved into the broker's range for it. That range
   * may have changed since the value was accepted, or differ from the controller's.
   *
   * @throws ConfigException like {@link #settings}
   */
  public static Map<String, String> withinBounds(Map<String, String> overrides, Settings broker) {
    Settings group = settings(overrides, broker);
    Map<String, String> bounded = new TreeMap<>(overrides);
    for (String name : overrides.keySet()) {
      if (GroupConfigBounds.appliesTo(ConfigTable.group().get(name))) {
        GroupConfigBounds bounds = GroupConfigBounds.of(name, broker);
        int value = group.getInt(name);
        if (!bounds.contains(value)) {
          bounded.put(name, Integer.toString(value < bounds.min() ? bounds.min() : bounds.max()));
        }
      }
    }
    return bounded;
  }

  /**
   * Returns the default of a group config key, for groups that do not override it. This is the
   * value of the matching broker key if the operator has set that key, and otherwise the Kafka 4.x
   * default. The broker key's own default is not used, because it is the Kafka 3.9 default.
   */
  private static @Nullable String inherited(ConfigKey key, Settings broker) {
    return key.inherits().stream().anyMatch(broker::isSet)
        ? TopicConfig.inherited(key, broker)
        : key.defaultText();
  }

  /**
   * Validates a group's overrides.
   *
   * @throws ConfigException with Apache Kafka's wording
   */
  public static void check(Map<String, String> overrides, Settings broker) {
    Settings group = settings(overrides, broker);
    for (String name : overrides.keySet()) {
      ConfigKey key = ConfigTable.group().get(name);
      if (GroupConfigBounds.appliesTo(key)) {
        checkBounds(name, group.getInt(name), broker);
      }
    }
    for (String groupTypePrefix : GROUP_TYPE_PREFIXES) {
      checkSession(groupTypePrefix, group);
    }
    checkReset(group);
    if (group.getText(DLQ_TOPIC_KEY).startsWith("__")) {
      throw new ConfigException(DLQ_TOPIC_KEY + ": DLQ topic name must not start with '__'");
    }
    checkStreams(group, broker);
  }

  private static void checkBounds(String name, int value, Settings broker) {
    GroupConfigBounds bounds = GroupConfigBounds.of(name, broker);
    if (bounds.contains(value)) {
      return;
    }
    if (bounds.max() == Integer.MAX_VALUE) {
      throw new ConfigException(name + " must be greater than or equal to " + bounds.min());
    }
    throw new ConfigException(
        bounds.min() == Integer.MIN_VALUE
            ? name + " must be less than or equal to " + bounds.max()
            : name
                + " must be in the range "
                + bounds.min()
                + " to "
                + bounds.max()
                + " inclusive.");
  }

  private static void checkSession(String groupTypePrefix, Settings group) {
    String session = groupTypePrefix + "session.timeout.ms";
    String heartbeat = groupTypePrefix + "heartbeat.interval.ms";
    if ((group.isSet(session) || group.isSet(heartbeat))
        && group.getInt(session) <= group.getInt(heartbeat)) {
      throw new ConfigException(session + " must be greater than " + heartbeat);
    }
  }

  private static void checkReset(Settings group) {
    String reset = group.getText("share.auto.offset.reset");
    boolean valid = reset.equals("latest") || reset.equals("earliest");
    if (!valid && reset.startsWith(BY_DURATION)) {
      try {
        valid = !Duration.parse(reset.substring(BY_DURATION.length())).isNegative();
      } catch (DateTimeParseException invalidDuration) {
        valid = false;
      }
    }
    if (!valid) {
      // The resulting error message names the config key and its value twice. This is deliberate,
      // to match Apache Kafka's message.
      throw ConfigException.invalid(
          "share.auto.offset.reset",
          reset,
          "Invalid value `"
              + reset
              + "` for configuration share.auto.offset.reset. The value must be either 'earliest',"
              + " 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.");
    }
  }

  private static void checkStreams(Settings group, Settings broker) {
    String tags = "streams.rack.aware.assignment.tags";
    List<String> tagKeys = group.getList(tags);
    if (new HashSet<>(tagKeys).size() < tagKeys.size()) {
      throw new ConfigException(tags + " must not contain duplicate tag keys.");
    }
    String assignor = group.getString("streams.assignor.name");
    List<String> registeredAssignors = broker.getList("group.streams.assignors");
    if (assignor != null && !registeredAssignors.contains(assignor)) {
      throw new ConfigException(
          "streams.assignor.name '"
              + assignor
              + "' is not a registered task assignor. Registered assignors are: "
              + registeredAssignors
              + ".");
    }
  }
}
