package io.castellan.server.ops.topics;

import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Knows which changes of a topic's config can lose records. */
public final class ConfigRisks {
  private ConfigRisks() {}

  /** Returns a warning if some change of this key can lose records, and otherwise null. */
  public static @Nullable String of(String key) {
    return switch (key) {
      case "retention.ms", "retention.bytes" ->
          "If this lowers the retention, the brokers delete the records beyond it.";
      case "cleanup.policy" -> "The brokers may delete records that the current policy keeps.";
      case "delete.retention.ms", "min.compaction.lag.ms" ->
          "If this lowers the value, compaction removes records that consumers may not have read.";
      case "remote.storage.enable" ->
          "If this turns tiered storage off, the brokers delete the records in remote storage.";
      case "unclean.leader.election.enable" ->
          "An unclean leader election can lose acknowledged records.";
      default -> null;
    };
  }

  /** Returns the key's warning, or null if this edit is certain to keep all records. */
  public static @Nullable String of(DescribedConfig config, ConfigEdit edit) {
    String before = config.value(edit.key()).orElse(null);
    String after = edit.value(); // Null is the broker's default, which may be anything.
    boolean safe =
        config.shows(edit)
            || (before != null && after != null && keepsAsMuch(edit.key(), before, after.strip()));
    return safe ? null : of(edit.key());
  }

  /**
   * Returns a sentence for each value that is valid, but probably does not do what its author
   * wants.
   *
   * @param values without units
   * @param policy the topic's {@code cleanup.policy} if the values have none, or null if unknown
   */
  public static List<String> doubts(Map<String, String> values, @Nullable String policy) {
    List<String> doubts = new ArrayList<>();
    String effective = values.getOrDefault("cleanup.policy", Objects.toString(policy, "delete"));
    boolean deletes = words(effective).contains("delete");
    if (values.containsKey("cleanup.policy") && effective.isBlank()) {
      doubts.add("cleanup.policy is empty, so nothing is ever deleted or compacted.");
    }
    for (String key : List.of("retention.ms", "retention.bytes")) {
      String value = values.getOrDefault(key, "-1").strip();
      if (!deletes && !value.equals("-1")) {
        doubts.add(key + " has no effect, because cleanup.policy does not include delete.");
      } else {
        lackOfUnit(key, value).ifPresent(doubts::add);
      }
    }
    return doubts;
  }

  /** Returns a sentence if a topic's or a broker's retention is too small to be meant. */
  public static Optional<String> lackOfUnit(String key, String value) {
    if (!key.matches("(log\\.)?retention\\.(ms|bytes)") || !value.strip().matches("\\d{1,3}")) {
      return Optional.empty();
    }
    return Optional.of(
        "%s=%s keeps almost nothing. For more, add a unit, as in %s. For no limit, use -1."
            .formatted(key, value.strip(), key.endsWith("ms") ? "7d" : "10GiB"));
  }

  private static boolean keepsAsMuch(String key, String before, String after) {
    return before.equalsIgnoreCase(after)
        || switch (key) {
          case "cleanup.policy" -> words(before).containsAll(words(after));
          case "remote.storage.enable" -> Boolean.parseBoolean(after);
          case "unclean.leader.election.enable" -> !Boolean.parseBoolean(after);
          default -> isAtLeast(after, before);
        };
  }

  /** Compares without sign, because -1 is no limit. */
  private static boolean isAtLeast(String limit, String other) {
    try {
      return Long.compareUnsigned(Long.parseLong(limit), Long.parseLong(other)) >= 0;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  static Set<String> words(String list) {
    return Stream.of(list.toLowerCase(Locale.ROOT).split(",", -1))
        .map(String::strip)
        .filter(word -> !word.isEmpty())
        .collect(Collectors.toSet());
  }
}
