package io.castellan.server.kafka.log;

/** The upper offset bound of a read. */
public enum FetchIsolation {
  /** Up to the log end offset, for followers. */
  LOG_END,
  /** Up to the high watermark, for {@code read_uncommitted} consumers. */
  HIGH_WATERMARK,
  /** Up to the last stable offset, for {@code read_committed} consumers (KIP-98). */
  TXN_COMMITTED
}
