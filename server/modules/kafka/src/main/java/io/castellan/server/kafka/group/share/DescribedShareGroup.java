package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A share group as ShareGroupDescribe reports it.
 *
 * @param state the group state, such as "Stable"
 * @param epoch the group epoch
 * @param targetEpoch the assignment epoch
 */
public record DescribedShareGroup(String state, int epoch, int targetEpoch, List<Member> members) {

  /**
   * A member of a share group, as ShareGroupDescribe reports it.
   *
   * @param epoch the member epoch
   * @param topics the subscribed topic names
   * @param assignment the current assignment
   */
  public record Member(
      String memberId,
      @Nullable String rack,
      int epoch,
      String clientId,
      String clientHost,
      List<String> topics,
      Set<TopicIdPartition> assignment) {}

  /** Builds the description from the group's persistent state, with members sorted by id. */
  static DescribedShareGroup of(ShareGroupPersistentState tables, String state) {
    List<Member> members =
        tables.members.rows().entrySet().stream()
            .sorted(java.util.Map.Entry.comparingByKey())
            .map(
                entry -> {
                  ShareGroupMember member = entry.getValue();
                  ShareMemberAssignment current = tables.current(entry.getKey());
                  return new Member(
                      entry.getKey(),
                      member.rack(),
                      current.epoch(),
                      member.clientId(),
                      member.clientHost(),
                      member.topics(),
                      current.assigned());
                })
            .toList();
    return new DescribedShareGroup(
        state, tables.epoch.get().epoch(), tables.targetEpoch.get().epoch(), members);
  }
}
