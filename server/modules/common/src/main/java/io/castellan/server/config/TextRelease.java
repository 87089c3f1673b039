package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The ZooKeeper release whose four-letter word output is imitated ({@code castellan.4lw.texts}),
 * for monitoring tools that were written for an older release.
 */
public enum TextRelease {
  /**
   * The four-letter word output of ZooKeeper 3.4: latencies are integers and {@code mntr} prints 16
   * lines. Without a whitelist, all commands except wchp and wchc are allowed.
   */
  R3_4("3.4", "3.4.14", Set.of("dirs", "hash")),
  /**
   * The four-letter word output of ZooKeeper 3.5. Compared with 3.4, it adds data directory sizes,
   * and the {@code dump} command lists connections.
   */
  R3_5("3.5", "3.5.10", Set.of("hash")),
  /** The full four-letter word output of ZooKeeper 3.6 and later. */
  R3_9("3.9", "3.9.6", Set.of());

  private final String releaseLine;
  private final String version;

  // Suppressing the warning is safe, because the field always holds an immutable set from Set.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final Set<String> unknownWords;

  TextRelease(String releaseLine, String version, Set<String> unknownWords) {
    this.releaseLine = releaseLine;
    this.version = version;
    this.unknownWords = unknownWords;
  }

  /** Returns the ZooKeeper version string that four-letter word commands report. */
  public String version() {
    return version;
  }

  /** Returns whether this release is the given release or later. */
  public boolean isFrom(TextRelease other) {
    return compareTo(other) >= 0;
  }

  /** Returns whether this ZooKeeper release has the given four-letter word command. */
  public boolean knows(String word) {
    return !unknownWords.contains(word);
  }

  static TextRelease parse(String key, String text) {
    List<String> releaseLines = new ArrayList<>();
    for (TextRelease release : values()) {
      if (release.releaseLine.equals(text)) {
        return release;
      }
      releaseLines.add(release.releaseLine);
    }
    throw new ConfigException(
        key
            + ": "
            + text
            + " is not a supported release. Use one of "
            + String.join(", ", releaseLines));
  }
}
