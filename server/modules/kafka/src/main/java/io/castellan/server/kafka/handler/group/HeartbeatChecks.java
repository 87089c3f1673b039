package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** The checks that consumer, share and streams heartbeats have in common. */
public final class HeartbeatChecks {
  private HeartbeatChecks() {}

  public static void authorizeGroup(RequestContext context, String groupId) throws GroupException {
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      throw new GroupException(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    }
  }

  /** Checks that the member may describe the topics; null means that they are unchanged. */
  public static void authorizeTopics(RequestContext context, @Nullable Collection<String> topics)
      throws GroupException {
    if (topics != null && !mayDescribe(context, topics)) {
      throw new GroupException(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    }
  }

  public static boolean mayDescribe(RequestContext context, Collection<String> topics) {
    return topics.stream()
        .allMatch(topic -> context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic));
  }

  public static void expect(boolean condition, String message) throws GroupException {
    if (!condition) {
      throw new GroupException(ErrorCode.INVALID_REQUEST, message);
    }
  }

  /** Rejects a field that is set but blank. */
  public static void expectNotBlank(String field, @Nullable String value) throws GroupException {
    if (value != null && value.isBlank()) {
      throw new GroupException(ErrorCode.INVALID_REQUEST, field + " can't be empty.");
    }
  }

  /** Rejects a temporary leave of a member that is not static. */
  static void expectInstanceId(int epoch, @Nullable String instanceId) throws GroupException {
    expect(
        epoch != MemberAssignment.STATIC_LEAVE_EPOCH || instanceId != null,
        "InstanceId can't be null.");
  }
}
