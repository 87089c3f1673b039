package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.DeleteShareGroupState;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.ReadShareGroupState;
import io.castellan.kafka.protocol.message.ReadShareGroupStateSummary;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import io.castellan.kafka.protocol.message.WriteShareGroupState;

/**
 * Estimates the memory taken by copies of a long group ID. Some requests carry the ID once, but the
 * broker copies it into a key for each partition. The request decoding limits do not account for
 * these copies.
 */
final class GroupIdOverhead {
  /**
   * The copies of a group ID count toward a request's memory estimate only if the request has at
   * least this many entries, such as partitions. With fewer entries, the copies take negligible
   * memory.
   */
  private static final int MIN_ENTRIES = 64;

  /**
   * The group ID length that is already included in the memory estimate per request entry ({@link
   * KafkaResourceLimits#BYTES_PER_ENTRY}). Only the length beyond this counts as extra memory.
   */
  private static final int TYPICAL_ID_LENGTH = 64;

  private GroupIdOverhead() {}

  /**
   * Estimates the extra heap that a request needs because an unusually long group ID is copied once
   * for each of its partitions.
   */
  static long extraBytes(Record request, int entries) {
    return entries < MIN_ENTRIES
        ? 0
        : (long) entries * Math.max(0, groupIdLength(request) - TYPICAL_ID_LENGTH);
  }

  private static int groupIdLength(Record request) {
    return switch (request) {
      case OffsetFetch.Request fetch ->
          Math.max(
              fetch.groupId().length(),
              fetch.groups().stream().mapToInt(group -> group.groupId().length()).max().orElse(0));
      case DescribeShareGroupOffsets.Request describe ->
          describe.groups().stream().mapToInt(group -> group.groupId().length()).max().orElse(0);
      case OffsetCommit.Request groupRequest -> groupRequest.groupId().length();
      case TxnOffsetCommit.Request groupRequest -> groupRequest.groupId().length();
      case OffsetDelete.Request groupRequest -> groupRequest.groupId().length();
      case AlterShareGroupOffsets.Request groupRequest -> groupRequest.groupId().length();
      case InitializeShareGroupState.Request groupRequest -> groupRequest.groupId().length();
      case ReadShareGroupState.Request groupRequest -> groupRequest.groupId().length();
      case ReadShareGroupStateSummary.Request groupRequest -> groupRequest.groupId().length();
      case WriteShareGroupState.Request groupRequest -> groupRequest.groupId().length();
      case DeleteShareGroupState.Request groupRequest -> groupRequest.groupId().length();
      default -> 0;
    };
  }
}
