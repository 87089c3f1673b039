package io.castellan.server.kafka.tier.layout;

import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/**
 * What is uploaded of a local segment. The indexes have the formats of their files.
 *
 * @param log read by position only, and left open
 * @param txnIndex null if the segment has no aborted transactions
 */
@SuppressWarnings("ArrayRecordComponent") // It only passes the arrays on, and is never compared.
public record SegmentData(
    FileChannel log,
    int logBytes,
    byte[] offsetIndex,
    byte[] timeIndex,
    byte[] producerSnapshot,
    byte[] leaderEpochs,
    byte @Nullable [] txnIndex) {

  byte @Nullable [] index(IndexType type) {
    return switch (type) {
      case OFFSET -> offsetIndex;
      case TIMESTAMP -> timeIndex;
      case PRODUCER_SNAPSHOT -> producerSnapshot;
      case LEADER_EPOCH -> leaderEpochs;
      case TRANSACTION -> txnIndex;
    };
  }
}
