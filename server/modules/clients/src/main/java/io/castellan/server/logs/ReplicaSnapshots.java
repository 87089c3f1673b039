package io.castellan.server.logs;

import java.io.IOException;
import java.util.concurrent.Executor;

/**
 * Keeps one snapshot of what a replica's records amount to. It is not replicated and replaces no
 * record, so it may be lost at any time. The methods block, and their calls must not overlap.
 */
public interface ReplicaSnapshots {
  int MAX_PART_BYTES = 1 << 20;

  /** Takes the parts of a snapshot in order. None is empty. */
  interface Sink {
    void accept(byte[] part) throws IOException;
  }

  interface Source {
    void writeTo(Sink sink) throws IOException;
  }

  /** Returns a thread for writes, which no read of the log waits for. */
  Executor writer();

  /** Replaces the snapshot with one of the committed records before an offset. */
  void write(long endOffset, Source snapshot) throws IOException;

  /**
   * Passes on each part once its checksum is verified. Returns false if there is no snapshot, or
   * the log now starts after it.
   *
   * @throws IOException if the snapshot is damaged, or the log is not the one that it was made of
   */
  boolean read(Sink sink) throws IOException;

  void delete() throws IOException;
}
