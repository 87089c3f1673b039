package io.castellan.server.config;

import java.util.Map;

/**
 * The range that the broker allows for one group config key. The broker's own value, which groups
 * inherit, must also be in this range.
 *
 * @param minKey the name of the broker config key that sets the minimum. If no such key exists, the
 *     minimum is {@link Integer#MIN_VALUE}
 * @param maxKey the name of the broker config key that sets the maximum. If no such key exists, the
 *     maximum is {@link Integer#MAX_VALUE}
 */
record GroupConfigBounds(String minKey, int min, String maxKey, int max) {

  /**
   * Returns a key's bounds. For example, {@code consumer.session.timeout.ms} is bounded by {@code
   * group.consumer.min.session.timeout.ms} and the matching maximum.
   */
  static GroupConfigBounds of(String name, Settings broker) {
    int dot = name.indexOf('.') + 1;
    String groupTypePrefix = "group." + name.substring(0, dot);
    // The names of the min and max config keys omit "num.", as in
    // group.streams.max.standby.replicas for streams.num.standby.replicas.
    String rest = name.substring(dot).replace("num.", "");
    String minKey = groupTypePrefix + "min." + rest;
    String maxKey = groupTypePrefix + "max." + rest;
    return new GroupConfigBounds(
        minKey,
        bound(minKey, broker, Integer.MIN_VALUE),
        maxKey,
        bound(maxKey, broker, Integer.MAX_VALUE));
  }

  private static int bound(String name, Settings broker, int defaultValue) {
    return broker.table().find(name) == null ? defaultValue : broker.getInt(name);
  }

  /**
   * Returns whether a group config key has a broker-configured minimum and maximum. This is the
   * case for every integer key whose default comes from the broker config.
   */
  static boolean appliesTo(ConfigKey key) {
    return key.type() == ValueType.INT && !key.inherits().isEmpty();
  }

  boolean contains(int value) {
    return value >= min && value <= max;
  }

  /**
   * Checks that the broker-level defaults for one group type lie within their configured minimum
   * and maximum.
   *
   * @param groupTypePrefix the prefix of that type's keys, such as {@code consumer.}
   * @throws ConfigException naming the broker keys that conflict
   */
  static void checkInherited(String groupTypePrefix, Settings broker) {
    Settings inherited = GroupConfig.settings(Map.of(), broker);
    for (ConfigKey key : ConfigTable.group().keys()) {
      if (key.name().startsWith(groupTypePrefix)
          && key.effect() == KeyEffect.OBEYED
          && appliesTo(key)) {
        String name = "group." + key.name();
        int value = inherited.getInt(key.name());
        GroupConfigBounds bounds = of(key.name(), broker);
        if (value < bounds.min) {
          throw outOfBounds(name, value, ">= " + bounds.minKey, bounds.min);
        }
        if (value > bounds.max) {
          throw outOfBounds(name, value, "<= " + bounds.maxKey, bounds.max);
        }
      }
    }
    String heartbeat = "group." + groupTypePrefix + "heartbeat.interval.ms";
    String session = "group." + groupTypePrefix + "session.timeout.ms";
    if (broker.getInt(heartbeat) >= broker.getInt(session)) {
      throw outOfBounds(
          heartbeat, broker.getInt(heartbeat), "< " + session, broker.getInt(session));
    }
  }

  private static ConfigException outOfBounds(String name, int value, String expected, int bound) {
    return new ConfigException(
        name + ": " + value + " is out of range. It must be " + expected + " (" + bound + ")");
  }
}
