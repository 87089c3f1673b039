package io.castellan.server.kafka.common;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Something that keeps a running broker from a part of its work.
 *
 * @param directory the log or metadata directory that it affects, or null for the state budget
 */
public record LocalFault(Kind kind, @Nullable Path directory) {
  /** What is wrong. Only a failed directory needs a restart. */
  public enum Kind {
    DISK_FULL("a log directory is full"),
    DISK_STALLED("a log directory does not respond"),
    DISK_FAILED("a log directory has failed"),
    NO_DESCRIPTORS("the process is out of file descriptors"),
    METADATA_FULL("the metadata log has no disk space or file descriptor"),
    METADATA_STALLED("the metadata directory does not respond"),
    STATE_FULL("the state budget is full");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  /** Returns a clause for an operator. */
  @Override
  public String toString() {
    return directory == null ? kind.text : kind.text + " (" + directory + ")";
  }
}
