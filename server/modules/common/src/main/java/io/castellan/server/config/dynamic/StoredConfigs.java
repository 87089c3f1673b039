package io.castellan.server.config.dynamic;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The form in which the configs of topics, groups and client metrics subscriptions are stored.
 * Castellan accepts values that Apache Kafka cannot load, and stores an equivalent that it can.
 * {@link StoredBrokerConfig} does the same for brokers.
 */
public final class StoredConfigs {
  /** Apache Kafka 4 does not start if a topic has a smaller {@code segment.bytes} (KIP-1030). */
  public static final int MIN_SEGMENT_BYTES = 1 << 20;

  /** Overrides {@code segment.bytes}, and has no minimum. */
  public static final String INTERNAL_SEGMENT_BYTES = "internal.segment.bytes";

  /** One time index entry. Apache Kafka accepts a smaller index, but cannot open its log. */
  static final int MIN_INDEX_BYTES = 12;

  private static final String SEGMENT_BYTES = "segment.bytes";
  private static final String FORMAT_VERSION = "message.format.version";

  /** The versions that Apache Kafka 3.9 knows. It does not start on a topic with another. */
  private static final Pattern KNOWN_FORMAT =
      Pattern.compile(
          "(0\\.(8\\.[012]|9\\.0|10\\.[012]|11\\.0)|1\\.[01]|2\\.[0-8]|3\\.\\d)(\\..*)?"
              + "|(0\\.10\\.2|1\\.[01]|2\\.[56]|3\\.[12489])-IV0|(0\\.10\\.0|2\\.[02348]|3\\.0)-IV[01]"
              + "|(0\\.10\\.1|0\\.11\\.0|2\\.[17]|3\\.[56])-IV[012]|3\\.3-IV[0-3]|3\\.7-IV[0-4]");

  private StoredConfigs() {}

  /**
   * Returns the form to store, which is the same config if Apache Kafka can load it.
   *
   * @param kafka4 whether the form is for Apache Kafka 4 instead of 3.9
   */
  public static Map<String, String> stored(
      ConfigEntity entity, Map<String, String> config, boolean kafka4) {
    Map<String, String> stored = new TreeMap<>(config);
    if (entity.isTopic()) {
      stored.computeIfPresent(
          FORMAT_VERSION,
          (key, version) ->
              KNOWN_FORMAT.matcher(version.trim()).matches()
                  ? version
                  : ConfigTable.topic().get(key).defaultText());
      stored.computeIfPresent(
          "segment.index.bytes",
          (key, bytes) ->
              isBelow(key, bytes, MIN_INDEX_BYTES) ? Integer.toString(MIN_INDEX_BYTES) : bytes);
      if (kafka4 && isSmallSegment(config.get(SEGMENT_BYTES))) {
        // The minimum is the nearest size for a release that lacks the internal key.
        stored.putIfAbsent(
            INTERNAL_SEGMENT_BYTES, stored.put(SEGMENT_BYTES, Integer.toString(MIN_SEGMENT_BYTES)));
      }
    } else if (entity.type() == ConfigEntity.Type.GROUP) {
      stored.computeIfPresent(
          "streams.rack.aware.assignment.tags", (key, tags) -> withoutBlanks(tags));
    } else if (entity.type() == ConfigEntity.Type.CLIENT_METRICS) {
      // The empty prefix selects all metrics, and the empty pattern only the empty text.
      stored.computeIfPresent(
          "metrics", (key, list) -> withoutBlanks(list).equals(list) ? list : "*");
      stored.computeIfPresent(
          "match",
          (key, list) ->
              list.isBlank() && !kafka4
                  ? null
                  : mapElements(
                      list,
                      match ->
                          match.trim().matches("[^=]*=")
                              ? match.trim() + "()"
                              : match.replace("(?P<", "(?<")));
    }
    return stored;
  }

  /** Returns whether a change to a topic's config sets another segment size. */
  public static boolean resizesSegments(Map<String, String> before, Map<String, String> after) {
    return !Objects.equals(before.get(SEGMENT_BYTES), after.get(SEGMENT_BYTES));
  }

  /** Returns a topic's stored config as its clients have set it. */
  public static Map<String, String> requested(Map<String, String> stored) {
    if (!isSmallSegment(stored.get(INTERNAL_SEGMENT_BYTES))
        || !Integer.toString(MIN_SEGMENT_BYTES).equals(stored.get(SEGMENT_BYTES))) {
      return stored;
    }
    Map<String, String> requested = new TreeMap<>(stored);
    requested.put(SEGMENT_BYTES, requested.remove(INTERNAL_SEGMENT_BYTES));
    return requested;
  }

  /** Returns whether a segment size is valid here, but not in Apache Kafka 4. */
  static boolean isSmallSegment(@Nullable String bytes) {
    return isBelow(SEGMENT_BYTES, bytes, MIN_SEGMENT_BYTES);
  }

  private static boolean isBelow(String key, @Nullable String value, int min) {
    try {
      return value != null && (int) ConfigTable.topic().get(key).parse(value) < min;
    } catch (ConfigException invalid) {
      return false;
    }
  }

  static String withoutBlanks(String list) {
    return list.isBlank()
        ? list
        : Stream.of(list.split(",", -1))
            .filter(element -> !element.isBlank())
            .collect(Collectors.joining(","));
  }

  static String mapElements(String list, UnaryOperator<String> mapper) {
    return Stream.of(list.split(",", -1)).map(mapper).collect(Collectors.joining(","));
  }
}
