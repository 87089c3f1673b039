package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.Expansion;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the time, the scanned bytes and the memory that one console request may use to read
 * records.
 */
final class RecordScanLimiter {
  /**
   * The maximum size, in bytes, of a batch that the console copies and of a record that it
   * decompresses.
   */
  static final int MAX_RECORD_BYTES = Math.min(Expansion.maxForRequest(0), 32 << 20);

  /** The maximum size of a key or value that the console decodes or exports, and of its text. */
  static final int MAX_DECODED_BYTES = Math.min(4 << 20, MAX_RECORD_BYTES / 4);

  /** The bytes to request from all brokers together in one round of fetches. */
  static final int FETCH_BYTES = 4 << 20;

  /**
   * The maximum number of bytes that one console request may scan, counting both fetched and
   * decompressed bytes. The same limit applies to a single batch.
   */
  static final int MAX_SCANNED_BYTES = 64 << 20;

  /** The memory limit for the matching records that one request keeps. */
  static final int MAX_RETAINED_BYTES = 4 << 20;

  /**
   * The time after which the web console's topic scan starts no further fetch. A page should load
   * within one second, and the last fetch and the formatting of the response need the rest of that
   * second.
   */
  private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final LongSupplier nanoClock;
  private final long startNanos;
  private long scannedBytes;
  private long retainedBytes;

  RecordScanLimiter(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
  }

  void addScanned(long bytes) {
    scannedBytes += bytes;
  }

  void addRetained(long bytes) {
    retainedBytes += bytes;
  }

  /** Ends the scan after the current batch. */
  void exhaust() {
    scannedBytes = MAX_SCANNED_BYTES;
  }

  boolean isOutOfBytes() {
    return scannedBytes >= MAX_SCANNED_BYTES || retainedBytes >= MAX_RETAINED_BYTES;
  }

  boolean isOutOfTime() {
    return nanoClock.getAsLong() - startNanos >= MAX_NANOS;
  }
}
