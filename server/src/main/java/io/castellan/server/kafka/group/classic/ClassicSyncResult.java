package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The result of a SyncGroup request. The assignment is empty on error. */
public record ClassicSyncResult(
    ErrorCode error,
    @Nullable String protocolType,
    @Nullable String protocolName,
    Bytes assignment) {

  /** Returns an error result. */
  public static ClassicSyncResult forError(ErrorCode error) {
    return new ClassicSyncResult(error, null, null, Bytes.EMPTY);
  }
}
