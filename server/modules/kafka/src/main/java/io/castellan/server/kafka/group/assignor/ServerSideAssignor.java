package io.castellan.server.kafka.group.assignor;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Assigns partitions to the members of a consumer group. Stateless and deterministic. */
public interface ServerSideAssignor {
  /** Returns the name by which members select this assignor. */
  String name();

  /**
   * Assigns every subscribed partition to exactly one member.
   *
   * @param subscribers the members, in any order
   * @param topics all topics that any member subscribes to
   * @return the target assignment by member id
   */
  Map<String, Set<TopicIdPartition>> assign(
      List<AssignorMemberSpec> subscribers, SubscribedTopicMetadata topics);
}
