package io.castellan.server.kafka.log;

/** The upper offset bound of a read. */
public enum FetchIsolation {
  /** Reads up to the log end offset. Used for followers. */
  LOG_END,
  /** Reads up to the high watermark. Used for {@code read_uncommitted} consumers. */
  HIGH_WATERMARK,
  /** Reads up to the last stable offset. Used for {@code read_committed} consumers (KIP-98). */
  TXN_COMMITTED
}
