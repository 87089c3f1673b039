package io.castellan.server.kafka.log;

/** The result of a finished compaction pass, which a log uses to advance its cleaner offset. */
public interface CompactionPassResult {
  /**
   * Returns the offset up to which the log will be compacted once this pass has replaced all of its
   * source segments.
   */
  long endOffset();

  /**
   * Returns how many times the log had been truncated when the compaction started, to detect a
   * truncation since then.
   */
  int truncationCount();

  /**
   * Returns true if this compaction pass ran on the given log instance, and not on an earlier log
   * of the same partition.
   */
  boolean isFor(PartitionLog other);
}
