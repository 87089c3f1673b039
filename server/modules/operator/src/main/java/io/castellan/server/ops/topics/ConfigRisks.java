package io.castellan.server.ops.topics;

import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import java.util.Locale;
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
