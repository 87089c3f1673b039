package io.castellan.server.kafka.group.streams;

/** The reconciliation state of a streams group member, with the codes stored in its record. */
public enum StreamsMemberReconciliationState {
  /** The member is fully reconciled with the target assignment of its epoch. */
  STABLE(0),
  /** The member must revoke tasks before it can move to the next epoch. */
  UNREVOKED_TASKS(1),
  /** The member is waiting for tasks that their previous owners have not yet revoked. */
  UNRELEASED_TASKS(2),
  /**
   * An unrecognized state, written to the log by a newer release. The member must rejoin without
   * tasks.
   */
  UNKNOWN(127);

  private final byte code;

  StreamsMemberReconciliationState(int code) {
    this.code = (byte) code;
  }

  byte code() {
    return code;
  }

  static StreamsMemberReconciliationState of(byte code) {
    for (StreamsMemberReconciliationState state : values()) {
      if (state.code == code) {
        return state;
      }
    }
    return UNKNOWN;
  }
}
