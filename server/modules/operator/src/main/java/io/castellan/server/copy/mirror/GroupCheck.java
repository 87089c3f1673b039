package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the groups whose members keep a promotion from copying their offsets. */
final class GroupCheck {
  private GroupCheck() {}

  /** The offsets of one cluster, and its groups that have members. */
  record GroupSide(GroupSnapshot groups, Set<String> active) {
    static GroupSide read(StateReader reader, Set<String> topics) {
      return new GroupSide(reader.groups(Set.copyOf(topics)::contains), reader.groupsWithMembers());
    }
  }

  /** Takes the ends of the copies. */
  static Set<Difference> run(GroupSide source, GroupSide target, Map<PartitionId, Long> ends) {
    Set<Difference> found = new LinkedHashSet<>();
    Map<String, List<Commit>> present = target.groups.offsets();
    source
        .groups
        .within(ends)
        .offsets()
        .forEach((group, commits) -> {
          Map<PartitionId, Long> there = GroupSnapshot.byPartition(present.get(group));
          for (Commit commit : commits) {
            if (source.active.contains(group)
                && commit.offset() < requireNonNull(ends.get(commit.id()))) {
              found.add(
                  Kind.GROUP.of(
                      group,
                      "Group %s still has members in the source, and records of %s left to read."
                          .formatted(group, commit.topic())));
            } else if (target.active.contains(group)
                && there.getOrDefault(commit.id(), -1L) < commit.offset()) {
              found.add(
                  Kind.GROUP.of(
                      group,
                      "Group %s has members in the target, so its offsets of %s cannot be copied. Stop them for the promotion."
                          .formatted(group, commit.topic())));
            }
          }
        });
    return found;
  }
}
