package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What reading a configuration file found besides its values.
 *
 * @param lines the line number of each key
 * @param warnings complete log lines, each beginning with the name of its file
 * @param literalChroot the chroot that Apache Kafka reads, if that is another one; else null
 */
record FileNotes(
    Map<String, Integer> lines, List<String> warnings, @Nullable String literalChroot) {
  /** For settings that do not come from a file. */
  static final FileNotes NONE = new FileNotes(Map.of(), List.of(), null);

  /** The message about an unknown key, with the known key that it resembles, if any. */
  String unknownKey(String key, @Nullable String nearest) {
    Integer line = lines.get(key);
    return (line == null ? "" : "line " + line + ": ")
        + "unknown key "
        + key
        + (nearest == null ? "" : ", perhaps " + nearest + " is meant")
        + (key.equalsIgnoreCase(nearest) ? " (keys are case-sensitive)" : "");
  }
}
