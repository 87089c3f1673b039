package io.castellan.server.copy.mirror;

import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.GroupListing;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Finds the groups that would repeat or skip records after a promotion. */
final class GroupCheck {
  private GroupCheck() {}

  /** Takes the source's offsets and the copies' ends, and returns the problems. */
  static Set<String> run(
      ClusterClient source,
      ClusterClient target,
      Map<String, List<Commit>> groups,
      Map<PartitionId, Long> ends) {
    Set<String> problems = new LinkedHashSet<>();
    Set<String> topics = ends.keySet().stream().map(PartitionId::topic).collect(Collectors.toSet());
    Map<String, List<Commit>> present =
        GroupOffsetCopier.read(target, topics::contains, problems::add);
    Set<String> staying = withMembers(source, problems::add);
    Set<String> moved = withMembers(target, problems::add);
    groups.forEach(
        (group, commits) -> {
          Map<PartitionId, Long> offsets =
              present.getOrDefault(group, List.of()).stream()
                  .collect(Collectors.toMap(Commit::id, Commit::offset));
          for (Commit commit : commits) {
            long end = ends.getOrDefault(commit.id(), -1L);
            long there = offsets.getOrDefault(commit.id(), -1L);
            if (staying.contains(group) && commit.offset() < end) {
              problems.add(
                  "Group %s still has members in the source, and records of %s left to read."
                      .formatted(group, commit.topic()));
            } else if (moved.contains(group) && there < Math.min(end, commit.offset())) {
              problems.add(
                  "Group %s has members in the target, so its offsets of %s cannot be copied. Stop them for the promotion."
                      .formatted(group, commit.topic()));
            } else if (!moved.contains(group) && there > commit.offset()) {
              problems.add(
                  "Group %s is further in the target's %s than in the source's. Delete the wrong offsets with kafka-consumer-groups.sh."
                      .formatted(group, commit.topic()));
            }
          }
        });
    return problems;
  }

  private static Set<String> withMembers(ClusterClient client, Consumer<String> onFailure) {
    Map<String, String> states = new HashMap<>();
    for (int broker : client.liveBrokers()) {
      try {
        var listed = client.send(broker, GroupCalls.list(broker)).value();
        listed.forEach(group -> states.put(group.id(), group.state()));
        // Kafka lists the states from 2.6 on (KIP-518).
        List<String> unknown =
            listed.stream().filter(group -> group.state().isEmpty()).map(GroupListing::id).toList();
        client
            .send(broker, GroupCalls.describeClassic(unknown))
            .forEach(group -> states.put(group.groupId(), group.groupState()));
      } catch (ClusterException e) {
        onFailure.accept(e.getMessage());
      }
    }
    states.values().removeAll(Set.of("Empty", "Dead"));
    return states.keySet();
  }
}
