package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;

/** Maps transaction errors to the codes that older clients understand. */
public final class LegacyTransactionErrorMapper {
  private LegacyTransactionErrorMapper() {}

  /**
   * Returns the error code to send to a client of this version.
   *
   * @param fencedSince the first version that supports {@code PRODUCER_FENCED} (KIP-588)
   */
  public static short code(ErrorCode error, int version, int fencedSince) {
    return error == ErrorCode.PRODUCER_FENCED && version < fencedSince
        ? ErrorCode.INVALID_PRODUCER_EPOCH.code()
        : error.code();
  }

  /**
   * Translates a transaction coordinator's error for a producer that sent its request to a
   * partition leader or group coordinator. Without the translation, the producer would treat the
   * error as fatal or would look for another broker.
   *
   * @param supportsAbortable whether the client supports {@code TRANSACTION_ABORTABLE} (KIP-890)
   * @param retriableError the error that makes the client retry on the same broker
   */
  public static ErrorCode fromCoordinator(
      ErrorCode error, boolean supportsAbortable, ErrorCode retriableError) {
    return switch (error) {
      case TRANSACTION_ABORTABLE ->
          supportsAbortable ? ErrorCode.TRANSACTION_ABORTABLE : ErrorCode.INVALID_TXN_STATE;
      case PRODUCER_FENCED -> ErrorCode.INVALID_PRODUCER_EPOCH;
      case CONCURRENT_TRANSACTIONS,
          // UNKNOWN_TOPIC_OR_PARTITION means that the coordinator's metadata does not have this
          // partition yet.
          UNKNOWN_TOPIC_OR_PARTITION,
          // OPERATION_NOT_ATTEMPTED means that a different partition in the same request is missing
          // from the coordinator's metadata.
          OPERATION_NOT_ATTEMPTED,
          COORDINATOR_LOAD_IN_PROGRESS,
          COORDINATOR_NOT_AVAILABLE,
          NOT_COORDINATOR ->
          retriableError;
      default -> error;
    };
  }
}
