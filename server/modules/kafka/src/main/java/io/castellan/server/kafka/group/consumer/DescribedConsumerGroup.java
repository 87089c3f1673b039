package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group as ConsumerGroupDescribe reports it.
 *
 * @param state the group state, such as "Stable"
 * @param epoch the group epoch
 * @param targetEpoch the assignment epoch
 * @param assignor the name of the selected assignor
 */
public record DescribedConsumerGroup(
    String state, int epoch, int targetEpoch, String assignor, List<Member> members) {

  /**
   * A member of a consumer group, as ConsumerGroupDescribe reports it.
   *
   * @param epoch the member epoch
   * @param topics the subscribed topic names
   * @param regex the subscribed regular expression; empty if there is none
   * @param assignment the current assignment
   * @param target the target assignment
   * @param classic whether the member uses the classic protocol
   */
  public record Member(
      String memberId,
      @Nullable String instanceId,
      @Nullable String rack,
      int epoch,
      String clientId,
      String clientHost,
      List<String> topics,
      String regex,
      Set<TopicIdPartition> assignment,
      Set<TopicIdPartition> target,
      boolean classic) {}

  /** Builds the description from the group's persistent state, with members sorted by id. */
  static DescribedConsumerGroup of(
      ConsumerGroupPersistentState tables, String state, String assignor) {
    List<Member> members =
        tables.members.rows().keySet().stream()
            .sorted()
            .map(memberId -> member(tables, memberId))
            .filter(member -> member != null)
            .toList();
    return new DescribedConsumerGroup(
        state, tables.epoch.get().epoch(), tables.targetEpoch.get().epoch(), assignor, members);
  }

  private static @Nullable Member member(ConsumerGroupPersistentState tables, String memberId) {
    ConsumerGroupMember metadata = tables.members.get(memberId);
    if (metadata == null) {
      return null;
    }
    ConsumerMemberAssignment current = tables.current(memberId);
    return new Member(
        memberId,
        metadata.instanceId(),
        metadata.rack(),
        current.epoch(),
        metadata.clientId(),
        metadata.clientHost(),
        metadata.topics(),
        metadata.regex(),
        Set.copyOf(current.assigned().keySet()),
        tables.target(memberId),
        metadata.classic() != null);
  }
}
