package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A topic that the broker creates at startup unless it exists.
 *
 * @param config the topic's config overrides
 */
public record StartupTopicSpec(
    String name, int partitions, int replicationFactor, Map<String, String> config) {
  /** The broker config key that lists the topics to create at startup. */
  public static final String KEY = "castellan.initial.topics";

  private static final Pattern FORMAT =
      Pattern.compile(
          "(?!\\.\\.?:)([\\w.-]{1,249}):([1-9]\\d{0,5}):([1-9]\\d{0,3})"
              + "(?::(compact|delete|compact,delete|delete,compact)?)?");

  /**
   * Parses a whitespace-separated list of {@code name:partitions:replicas[:cleanup.policy]}
   * entries.
   *
   * @param source the config key or environment variable to name in error messages
   */
  public static List<StartupTopicSpec> parseAll(String source, String text) {
    List<StartupTopicSpec> topics = new ArrayList<>();
    for (String entry : text.trim().split("\\s+", -1)) {
      Matcher matcher = FORMAT.matcher(entry);
      if (!matcher.matches()) {
        throw new ConfigException(
            source
                + ": "
                + entry
                + " is not in the format name:partitions:replicas[:compact|delete], with a legal"
                + " topic name and numbers from 1, such as orders:3:1");
      }
      String policy = matcher.group(4);
      topics.add(
          new StartupTopicSpec(
              matcher.group(1),
              Integer.parseInt(matcher.group(2)),
              Integer.parseInt(matcher.group(3)),
              policy == null ? Map.of() : Map.of("cleanup.policy", policy)));
    }
    return topics;
  }
}
