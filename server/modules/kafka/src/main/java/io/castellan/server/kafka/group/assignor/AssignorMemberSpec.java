package io.castellan.server.kafka.group.assignor;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A member as input to an assignor.
 *
 * @param instanceId the group instance id of a static member; otherwise null
 * @param rack the member's rack; null if unknown
 * @param topics the subscribed topics
 * @param currentAssignment the previous target assignment, which the member keeps as far as balance
 *     allows
 */
public record AssignorMemberSpec(
    String memberId,
    @Nullable String instanceId,
    @Nullable String rack,
    Set<Uuid> topics,
    Set<TopicIdPartition> currentAssignment) {

  /**
   * Returns the key by which the assignor sorts members. A static member uses its instance id, so
   * it keeps its position after a restart.
   */
  String sortKey() {
    return instanceId == null ? memberId : instanceId;
  }
}
