package io.castellan.server.kafka.log.cleaner;

/** Thrown when a compaction is aborted. The log can be compacted again later. */
public final class LogCleaningAbortedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates the exception without a stack trace. */
  public LogCleaningAbortedException() {
    super("Log cleaning was aborted", null, false, false);
  }
}
