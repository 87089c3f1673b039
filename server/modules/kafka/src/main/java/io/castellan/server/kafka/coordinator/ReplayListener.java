package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Receives the non-transactional and committed records of a coordinator log, in order. */
public interface ReplayListener {
  /**
   * Receives one record.
   *
   * @param key the key, including its leading version; valid only during the call
   * @param value null for a tombstone; valid only during the call
   */
  void replay(long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs);

  /**
   * Called for a corrupt batch. Some of its records may already have been replayed.
   *
   * @param baseOffset the batch's base offset, which may be corrupt too
   * @throws InvalidRecordException to stop reading the log, which is the default
   */
  default void onCorruptBatch(long baseOffset, InvalidRecordException cause)
      throws InvalidRecordException {
    throw cause;
  }
}
