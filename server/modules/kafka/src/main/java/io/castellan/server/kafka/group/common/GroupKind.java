package io.castellan.server.kafka.group.common;

import org.jspecify.annotations.Nullable;

/**
 * The group type, which determines the rebalance protocol. The text is the type that ListGroups
 * reports.
 */
public enum GroupKind {
  /**
   * A classic group: uses JoinGroup and SyncGroup, and the group leader computes the assignment.
   */
  CLASSIC("classic"),
  /**
   * A consumer group: uses ConsumerGroupHeartbeat, and the coordinator computes the assignment
   * (KIP-848).
   */
  CONSUMER("consumer"),
  /** A share group: uses ShareGroupHeartbeat, and members share partitions (KIP-932). */
  SHARE("share"),
  /** A streams group: uses StreamsGroupHeartbeat, and the coordinator assigns tasks (KIP-1071). */
  STREAMS("streams");

  private final String text;

  GroupKind(String text) {
    this.text = text;
  }

  /**
   * Returns the group type whose {@code __consumer_offsets} records use this key version, or null
   * if there is none.
   */
  public static @Nullable GroupKind ofKey(short keyVersion) {
    return switch (keyVersion) {
      case 2 -> CLASSIC;
      case 3, 4, 5, 6, 7, 8, 16 -> CONSUMER;
      case 9, 10, 11, 12, 13, 14, 15 -> SHARE;
      case 17, 18, 19, 20, 21, 22, 23 -> STREAMS;
      default -> null;
    };
  }

  /** Returns the type name reported to clients. */
  public String text() {
    return text;
  }
}
