package io.castellan.server.copy.core;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.copy.core.Difference.Kind;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules for the config of a copied topic. */
public final class CopiedConfig {
  /**
   * Copied even if they are the source's defaults, because the target's could delete or refuse
   * records.
   */
  public static final Set<String> PINNED =
      Set.of(
          "cleanup.policy",
          "retention.ms",
          "retention.bytes",
          "delete.retention.ms",
          "min.compaction.lag.ms",
          "max.message.bytes",
          "message.timestamp.type");

  /** Keys that mean nothing in another cluster. */
  private static final Set<String> LOCAL =
      Set.of(
          TopicConfig.COPY_KEY,
          "leader.replication.throttled.replicas",
          "follower.replication.throttled.replicas",
          "message.format.version");

  private CopiedConfig() {}

  /** Returns the copy's config. Keys that Castellan does not know are left out. */
  public static Map<String, String> of(
      Map<String, String> source,
      Map<String, String> overrides,
      int replicas,
      Consumer<String> onInvalid) {
    Map<String, String> config = TopicConfig.usable(source, onInvalid);
    config.keySet().removeAll(LOCAL);
    config.computeIfPresent(
        "min.insync.replicas",
        (key, value) -> Integer.toString(Math.min(replicas, Integer.parseInt(value.strip()))));
    config.putAll(overrides);
    return config;
  }

  /** Returns a topic as its copy should be, and reports the settings that no copy can have. */
  public static TopicSpec expected(
      String name,
      TopicSpec source,
      Map<String, String> overrides,
      int replicas,
      Consumer<Difference> onInvalid) {
    Map<String, String> own = new TreeMap<>(source.config());
    own.keySet().removeIf(key -> LOCAL.contains(key) || overrides.containsKey(key));
    Consumer<String> onProblem =
        problem ->
            onInvalid.accept(
                Kind.CONFIG.of(name, "Topic " + name + " is copied without a setting: " + problem));
    return new TopicSpec(
        source.origin(), source.partitions(), replicas, of(own, overrides, replicas, onProblem));
  }

  /** Returns the keys that differ. */
  public static Set<String> changed(Map<String, String> current, Map<String, String> wanted) {
    Set<String> keys = new TreeSet<>(current.keySet());
    keys.removeAll(LOCAL);
    keys.removeAll(PINNED);
    keys.addAll(wanted.keySet());
    keys.removeIf(key -> Objects.equals(meaning(key, current), meaning(key, wanted)));
    return keys;
  }

  /** A broker describes a value in its own spelling, such as 0.5 for 0.50. */
  private static @Nullable Object meaning(String name, Map<String, String> config) {
    String text = config.get(name);
    ConfigKey key = ConfigTable.topic().find(name);
    try {
      return text == null || key == null ? text : key.parse(text);
    } catch (ConfigException e) {
      return text;
    }
  }

  /**
   * Returns whether a change can delete records. A short retention is the usual way to purge a
   * topic.
   */
  public static boolean deletes(String key, @Nullable String current, @Nullable String wanted) {
    return switch (key) {
      case "retention.ms", "retention.bytes", "min.compaction.lag.ms" ->
          limit(wanted) < limit(current);
      case "cleanup.policy" ->
          Stream.of("compact", "delete")
              .anyMatch(policy ->
                  String.valueOf(wanted).contains(policy)
                      && !String.valueOf(current).contains(policy));
      case "remote.storage.enable" -> Boolean.parseBoolean(current);
      default -> false;
    };
  }

  /** Returns the age at which records are deleted. */
  public static long retentionMs(Map<String, String> config) {
    return config.getOrDefault("cleanup.policy", "").contains("delete")
        ? limit(config.get("retention.ms"))
        : Long.MAX_VALUE;
  }

  /** Returns the size of a partition at which records are deleted. */
  public static long retentionBytes(Map<String, String> config) {
    return config.getOrDefault("cleanup.policy", "").contains("delete")
        ? limit(config.get("retention.bytes"))
        : Long.MAX_VALUE;
  }

  private static long limit(@Nullable String text) {
    long value = text == null ? -1 : Long.parseLong(text.strip());
    return value < 0 ? Long.MAX_VALUE : value;
  }
}
