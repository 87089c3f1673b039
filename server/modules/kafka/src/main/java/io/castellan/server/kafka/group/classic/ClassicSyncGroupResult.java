package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The result of a SyncGroup request. The assignment is empty on error. */
public record ClassicSyncGroupResult(
    ErrorCode error,
    @Nullable String protocolType,
    @Nullable String protocolName,
    Bytes assignment) {

  /** Returns an error result. */
  public static ClassicSyncGroupResult forError(ErrorCode error) {
    return new ClassicSyncGroupResult(error, null, null, Bytes.EMPTY);
  }
}
