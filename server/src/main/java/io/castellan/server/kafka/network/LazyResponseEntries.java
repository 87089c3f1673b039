package io.castellan.server.kafka.network;

/**
 * A list in a response whose entries are built on demand or are already encoded. It reports their
 * error codes for the request metrics, which would otherwise build every entry a second time.
 */
public interface LazyResponseEntries {
  /** Returns the error code of an entry. Called only after the response has been encoded. */
  short errorCode(int index);
}
