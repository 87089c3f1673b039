package io.castellan.server.kafka.group.consumer;

/** The reconciliation state of a consumer group member. */
enum MemberState {
  /** The member is fully reconciled with the target assignment of its epoch. */
  STABLE(0),
  /** The member must revoke partitions and has not yet acknowledged that. */
  REVOKING(1),
  /** The member is waiting for partitions that their previous owners have not yet revoked. */
  WAITING(2),
  /** A state written by a later release. The member must rejoin. */
  UNKNOWN(127);

  private final byte code;

  MemberState(int code) {
    this.code = (byte) code;
  }

  /** Returns the code stored in the log. */
  byte code() {
    return code;
  }

  static MemberState of(byte code) {
    return switch (code) {
      case 0 -> STABLE;
      case 1 -> REVOKING;
      case 2 -> WAITING;
      default -> UNKNOWN;
    };
  }
}
