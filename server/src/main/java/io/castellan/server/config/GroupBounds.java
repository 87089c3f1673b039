package io.castellan.server.config;

import java.util.Map;

/**
 * The range that the broker allows for one group config key. The broker's own value, which groups
 * inherit, must also be in this range.
 *
 * @param minKey the broker key for the minimum, which is {@link Integer#MIN_VALUE} if that key does
 *     not exist
 * @param maxKey the broker key for the maximum, which is {@link Integer#MAX_VALUE} if that key does
 *     not exist
 */
record GroupBounds(String minKey, int min, String maxKey, int max) {

  /**
   * Returns a key's bounds. For example, {@code consumer.session.timeout.ms} is bounded by {@code
   * group.consumer.min.session.timeout.ms} and the matching maximum.
   */
  static GroupBounds of(String name, Settings broker) {
    int dot = name.indexOf('.') + 1;
    String kind = "group." + name.substring(0, dot);
    // Two keys have bounds whose names omit "num.".
    String rest = name.substring(dot).replace("num.", "");
    String minKey = kind + "min." + rest;
    String maxKey = kind + "max." + rest;
    return new GroupBounds(
        minKey,
        bound(minKey, broker, Integer.MIN_VALUE),
        maxKey,
        bound(maxKey, broker, Integer.MAX_VALUE));
  }

  private static int bound(String name, Settings broker, int otherwise) {
    return broker.table().find(name) == null ? otherwise : broker.getInt(name);
  }

  /**
   * Returns whether a key has bounds, which is true of the integer keys that groups inherit from
   * the broker.
   */
  static boolean hold(ConfigKey key) {
    return key.type() == ValueType.INT && !key.inherits().isEmpty();
  }

  boolean contain(int value) {
    return value >= min && value <= max;
  }

  /**
   * Validates the broker values that groups of one type inherit.
   *
   * @param kind the prefix of that type's keys, such as {@code consumer.}
   * @throws ConfigException naming the broker keys that conflict
   */
  static void checkInherited(String kind, Settings broker) {
    Settings inherited = GroupConfig.settings(Map.of(), broker);
    for (ConfigKey key : ConfigTable.group().keys()) {
      if (key.name().startsWith(kind) && key.effect() == KeyEffect.OBEYED && hold(key)) {
        String name = "group." + key.name();
        int value = inherited.getInt(key.name());
        GroupBounds bounds = of(key.name(), broker);
        if (value < bounds.min) {
          throw refused(name, value, ">= " + bounds.minKey, bounds.min);
        }
        if (value > bounds.max) {
          throw refused(name, value, "<= " + bounds.maxKey, bounds.max);
        }
      }
    }
    String heartbeat = "group." + kind + "heartbeat.interval.ms";
    String session = "group." + kind + "session.timeout.ms";
    if (broker.getInt(heartbeat) >= broker.getInt(session)) {
      throw refused(heartbeat, broker.getInt(heartbeat), "< " + session, broker.getInt(session));
    }
  }

  private static ConfigException refused(String name, int value, String expected, int bound) {
    return new ConfigException(
        name + ": " + value + " is out of range. It must be " + expected + " (" + bound + ")");
  }
}
