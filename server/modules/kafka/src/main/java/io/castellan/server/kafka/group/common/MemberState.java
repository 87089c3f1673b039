package io.castellan.server.kafka.group.common;

/** How far a member is reconciled with its target assignment. */
public enum MemberState {
  /** The member is fully reconciled with the target assignment of its epoch. */
  STABLE(0),
  /** The member must revoke partitions or tasks and has not yet acknowledged that. */
  UNREVOKED(1),
  /** The member is waiting for partitions or tasks that their owners have not yet revoked. */
  UNRELEASED(2),
  /** An unrecognized state, written to the log by a newer release. The member must rejoin. */
  UNKNOWN(127);

  private final byte code;

  MemberState(int code) {
    this.code = (byte) code;
  }

  /** Returns the code stored in the log. */
  public byte code() {
    return code;
  }

  public static MemberState of(byte code) {
    return switch (code) {
      case 0 -> STABLE;
      case 1 -> UNREVOKED;
      case 2 -> UNRELEASED;
      default -> UNKNOWN;
    };
  }
}
