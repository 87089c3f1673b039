package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Rejects a group request with an error code and, optionally, a message for the client. */
public final class GroupException extends Exception {
  private static final long serialVersionUID = 1;

  private final ErrorCode code;

  public GroupException(ErrorCode code) {
    this(code, null);
  }

  public GroupException(ErrorCode code, @Nullable String message) {
    // Omit the stack trace, because rejecting a request is a normal outcome.
    super(message, null, false, false);
    this.code = code;
  }

  public static GroupException otherType(String groupId, GroupKind expected) {
    return new GroupException(
        ErrorCode.GROUP_ID_NOT_FOUND,
        "Group " + groupId + " is not a " + expected.text() + " group.");
  }

  public static GroupException cannotUpgrade(String groupId, String cause) {
    return new GroupException(
        ErrorCode.GROUP_ID_NOT_FOUND,
        "Cannot upgrade classic group " + groupId + " to consumer group because " + cause + ".");
  }

  /** Returns a FENCED_MEMBER_EPOCH error, which makes the member rejoin. */
  public static GroupException fenced(String message) {
    return new GroupException(ErrorCode.FENCED_MEMBER_EPOCH, message);
  }

  public static GroupException wrongEpoch(GroupKind kind, int received, int known) {
    return fenced(
        String.format(
            "The %s group member has a %s member epoch (%s) than the one known by the group"
                + " coordinator (%s). The member must abandon all its partitions and rejoin.",
            kind.text(), received > known ? "greater" : "smaller", received, known));
  }

  public static GroupException unreleasedInstance(
      String memberId, String instanceId, String owner) {
    return new GroupException(
        ErrorCode.UNRELEASED_INSTANCE_ID,
        String.format(
            "Static member %s with instance id %s cannot join the group because the instance id"
                + " is owned by %s member.",
            memberId, instanceId, owner));
  }

  public ErrorCode code() {
    return code;
  }
}
