package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.base.TopicIdPartition;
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
public record ShareDescription(String state, int epoch, int targetEpoch, List<Member> members) {

  /**
   * A described member.
   *
   * @param epoch the member epoch
   * @param topics the subscribed topic names
   * @param has the current assignment
   */
  public record Member(
      String memberId,
      @Nullable String rack,
      int epoch,
      String clientId,
      String clientHost,
      List<String> topics,
      Set<TopicIdPartition> has) {}

  /** Builds the description from the group's tables, with members sorted by id. */
  static ShareDescription of(ShareTables tables, String state) {
    List<Member> members =
        tables.members.rows().entrySet().stream()
            .sorted(java.util.Map.Entry.comparingByKey())
            .map(
                entry -> {
                  MemberDetails member = entry.getValue();
                  CurrentAssignment current = tables.current(entry.getKey());
                  return new Member(
                      entry.getKey(),
                      member.rack(),
                      current.epoch(),
                      member.clientId(),
                      member.clientHost(),
                      member.topics(),
                      current.has());
                })
            .toList();
    return new ShareDescription(
        state, tables.epoch.get().epoch(), tables.targetEpoch.get().epoch(), members);
  }
}
