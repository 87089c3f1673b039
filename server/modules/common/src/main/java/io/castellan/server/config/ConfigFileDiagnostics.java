package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The line numbers and warnings collected while reading a config file.
 *
 * @param lines the line number of each key
 * @param warnings complete log lines, each starting with its file name
 * @param literalChroot the {@code zookeeper.connect} chroot as Apache Kafka would parse it, or null
 *     if lenient parsing gives the same chroot
 */
record ConfigFileDiagnostics(
    Map<String, Integer> lines, List<String> warnings, @Nullable String literalChroot) {
  /** Empty diagnostics, for a config that does not come from a file. */
  static final ConfigFileDiagnostics NONE = new ConfigFileDiagnostics(Map.of(), List.of(), null);

  /** Returns the message for an unknown key, suggesting the known key that it resembles, if any. */
  String unknownKey(String key, @Nullable String nearest) {
    Integer line = lines.get(key);
    return (line == null ? "" : "line " + line + ": ")
        + "unknown key "
        + key
        + (nearest == null ? "" : ", did you mean " + nearest + "?")
        + (key.equalsIgnoreCase(nearest) ? " (keys are case-sensitive)" : "");
  }
}
