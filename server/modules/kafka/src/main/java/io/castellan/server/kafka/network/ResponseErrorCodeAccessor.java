package io.castellan.server.kafka.network;

/**
 * A list in a response whose entries are built on demand or are already encoded. The request
 * metrics read the entries' error codes through this interface, which avoids building every entry a
 * second time.
 */
public interface ResponseErrorCodeAccessor {
  /** Returns the error code of an entry. Called only after the response has been encoded. */
  short errorCode(int index);
}
