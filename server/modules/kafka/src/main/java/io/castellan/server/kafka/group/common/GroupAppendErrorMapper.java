package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * Maps errors from appends to {@code __consumer_offsets} to the coordinator errors that group
 * clients understand.
 */
public final class GroupAppendErrorMapper {
  private GroupAppendErrorMapper() {}

  /** Maps a log append error to the error for an offset commit. */
  public static ErrorCode forOffsetCommit(ErrorCode appendError) {
    return switch (appendError) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
      case REQUEST_TIMED_OUT -> ErrorCode.COORDINATOR_NOT_AVAILABLE;
      default -> mapCommonError(appendError);
    };
  }

  /** Maps a log append error to the error for a member of a classic group. */
  public static ErrorCode forClassicGroup(ErrorCode appendError) {
    return switch (appendError) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          ErrorCode.MESSAGE_TOO_LARGE;
      case REQUEST_TIMED_OUT -> ErrorCode.REBALANCE_IN_PROGRESS;
      default -> mapCommonError(appendError);
    };
  }

  /**
   * Maps a log append error to the error for a member of a consumer, share or streams group. An
   * append timeout becomes {@code COORDINATOR_NOT_AVAILABLE}, so that the member retries its
   * request.
   */
  public static ErrorCode forModernGroup(ErrorCode appendError) {
    return switch (appendError) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          ErrorCode.MESSAGE_TOO_LARGE;
      case REQUEST_TIMED_OUT -> ErrorCode.COORDINATOR_NOT_AVAILABLE;
      default -> mapCommonError(appendError);
    };
  }

  private static ErrorCode mapCommonError(ErrorCode appendError) {
    return switch (appendError) {
      case UNKNOWN_TOPIC_OR_PARTITION, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND ->
          ErrorCode.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> ErrorCode.NOT_COORDINATOR;
      default -> appendError;
    };
  }
}
