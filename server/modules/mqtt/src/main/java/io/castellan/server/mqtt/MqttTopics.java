package io.castellan.server.mqtt;

import java.util.regex.Pattern;

/**
 * Topics and filters, and their routing keys.
 *
 * <p>RabbitMQ's {@linkplain #key key} does not tell a dot from a slash. Other protocols and topic
 * permissions rely on that key, so a topic with dots is routed by it and by its {@linkplain
 * #levelKey levels} as well. Invariant: the bindings of a filter get every topic that it matches.
 * They may get others, which the subscriber's connection drops.
 *
 * @param sparkplug whether the dot of Sparkplug's namespace is written as RabbitMQ does on request
 */
record MqttTopics(boolean sparkplug) {
  /** As in Mosquitto. */
  private static final int MAX_LEVELS = 200;

  private static final Pattern SPARKPLUG_TOPIC = Pattern.compile("^(sp[AB]v\\d+)\\.(\\d+/)");
  private static final Pattern SPARKPLUG_KEY = Pattern.compile("^(sp[AB]v\\d+)___(\\d+/)");

  /** Returns RabbitMQ's routing key for a topic or a filter. */
  String key(String topic) {
    return escape(topic).replace('/', '.').replace('+', '*');
  }

  /** Returns the key with one word for each level, in which a dot is written as a slash. */
  String levelKey(String topic) {
    return escape(topic).replace('.', '\0').replace('/', '.').replace('\0', '/').replace('+', '*');
  }

  private String escape(String topic) {
    return sparkplug ? SPARKPLUG_TOPIC.matcher(topic).replaceFirst("$1___$2") : topic;
  }

  String topic(String key) {
    String topic = key.replace('.', '/');
    return sparkplug ? SPARKPLUG_KEY.matcher(topic).replaceFirst("$1.$2") : topic;
  }

  String filter(String key) {
    return topic(key).replace('*', '+');
  }

  static boolean isTopic(String topic) {
    return !hasWildcard(topic) && hasValidSize(topic);
  }

  static boolean hasWildcard(String filter) {
    return filter.indexOf('+') >= 0 || filter.indexOf('#') >= 0;
  }

  static boolean isFilter(String filter) {
    String[] levels = filter.split("/", -1);
    for (int i = 0; i < levels.length; i++) {
      if (hasWildcard(levels[i])
          && !levels[i].equals("+")
          && !(levels[i].equals("#") && i == levels.length - 1)) {
        return false;
      }
    }
    return hasValidSize(filter);
  }

  private static boolean hasValidSize(String name) {
    return !name.isEmpty()
        && (name.length() <= MAX_LEVELS
            || name.chars().filter(c -> c == '/' || c == '.').count() <= MAX_LEVELS);
  }

  static boolean matches(String filter, String topic) {
    // MQTT-4.7.2-1
    return (!topic.startsWith("$") || filter.startsWith("$")) && matchesLevels(filter, topic);
  }

  /** Returns whether the bindings of a filter get a topic. */
  static boolean isRouted(String filter, String topic) {
    String wide = filter.replace('*', '+');
    String split = wide.replace('.', '/');
    String name = topic.replace('*', '+');
    return matchesLevels(wide, name)
        || matchesLevels(split, name)
        || matchesLevels(split, name.replace('.', '/'));
  }

  private static boolean matchesLevels(String filter, String topic) {
    int at = 0;
    for (int from = 0; from <= filter.length(); ) {
      int length = levelLength(filter, from);
      char only = length == 1 ? filter.charAt(from) : 0;
      if (only == '#' || at > topic.length()) {
        return only == '#';
      }
      int level = levelLength(topic, at);
      if (only != '+' && (level != length || !filter.regionMatches(from, topic, at, length))) {
        return false;
      }
      from += length + 1;
      at += level + 1;
    }
    return at > topic.length();
  }

  /**
   * Returns a name before which no topic after this one, in their sorted order, matches a filter.
   * That is the topic itself if nothing can be skipped.
   */
  static String skip(String filter, String topic) {
    int at = 0;
    for (String level : filter.split("/", -1)) {
      if (level.equals("#") || at > topic.length()) {
        return topic;
      }
      int end = at + levelLength(topic, at);
      if (!level.equals("+") && !level.equals(topic.substring(at, end))) {
        String wanted = topic.substring(0, at) + level;
        String next = topic.compareTo(wanted) < 0 ? wanted : wanted + '/';
        return topic.compareTo(next) < 0 ? next : pastSubtree(topic, at);
      }
      at = end + 1;
    }
    return at > topic.length() ? topic : pastSubtree(topic, at);
  }

  /** The digit 0 follows the slash. */
  private static String pastSubtree(String topic, int levelAt) {
    return levelAt == 0 ? topic : topic.substring(0, levelAt - 1) + '0';
  }

  private static int levelLength(String name, int from) {
    int slash = name.indexOf('/', from);
    return (slash < 0 ? name.length() : slash) - from;
  }
}
