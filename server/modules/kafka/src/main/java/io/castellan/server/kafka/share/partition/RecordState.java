package io.castellan.server.kafka.share.partition;

import org.jspecify.annotations.Nullable;

/**
 * The delivery state of a record in a share partition (KIP-932), with the codes stored in the log.
 */
public enum RecordState {
  /** The record is available for delivery to a member of the share group. */
  AVAILABLE(0),
  /** A member holds the record's acquisition lock. Never persisted. */
  ACQUIRED(1),
  /** A member has accepted the record. */
  ACKNOWLEDGED(2),
  /**
   * The record will not be delivered again and is being written to the dead-letter topic
   * (KIP-1191).
   */
  ARCHIVING(3),
  /** The record will not be delivered again. */
  ARCHIVED(4);

  private final byte code;

  RecordState(int code) {
    this.code = (byte) code;
  }

  /** Returns the numeric code that represents this record state in {@code __share_group_state}. */
  public byte code() {
    return code;
  }

  /**
   * Returns whether the record's delivery is complete, which is the case in the ACKNOWLEDGED and
   * ARCHIVED states.
   */
  public boolean isFinal() {
    return this == ACKNOWLEDGED || this == ARCHIVED;
  }

  /**
   * Returns the record state that the given code represents in {@code __share_group_state}, or null
   * if the code is invalid.
   */
  public static @Nullable RecordState ofCode(int code) {
    return switch (code) {
      case 0 -> AVAILABLE;
      case 2 -> ACKNOWLEDGED;
      case 3 -> ARCHIVING;
      case 4 -> ARCHIVED;
      default -> null;
    };
  }
}
