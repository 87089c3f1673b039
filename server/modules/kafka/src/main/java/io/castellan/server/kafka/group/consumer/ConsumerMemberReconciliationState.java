package io.castellan.server.kafka.group.consumer;

/** The reconciliation state of a consumer group member. */
enum ConsumerMemberReconciliationState {
  /** The member is fully reconciled with the target assignment of its epoch. */
  STABLE(0),
  /** The member must revoke partitions and has not yet acknowledged that. */
  UNREVOKED_PARTITIONS(1),
  /** The member is waiting for partitions that their previous owners have not yet revoked. */
  UNRELEASED_PARTITIONS(2),
  /** An unrecognized state, written to the log by a newer release. The member must rejoin. */
  UNKNOWN(127);

  private final byte code;

  ConsumerMemberReconciliationState(int code) {
    this.code = (byte) code;
  }

  /** Returns the code stored in the log. */
  byte code() {
    return code;
  }

  static ConsumerMemberReconciliationState of(byte code) {
    return switch (code) {
      case 0 -> STABLE;
      case 1 -> UNREVOKED_PARTITIONS;
      case 2 -> UNRELEASED_PARTITIONS;
      default -> UNKNOWN;
    };
  }
}
