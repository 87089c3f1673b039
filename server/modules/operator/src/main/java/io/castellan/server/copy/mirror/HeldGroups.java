package io.castellan.server.copy.mirror;

import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds offsets for groups whose output the target may lack. */
final class HeldGroups {
  private HeldGroups() {}

  /**
   * Returns the source's groups, in some topics no further than they are in the target. Where one
   * has no offset there, it gets the copy's start, because {@code auto.offset.reset} would skip to
   * the end.
   *
   * @throws ClusterException if the target's groups cannot be read
   */
  static GroupSnapshot of(GroupSnapshot source, Set<String> topics, ClusterClient target) {
    StateReader reader = new StateReader(target, "target");
    Map<String, Map<PartitionId, Long>> present = new HashMap<>();
    reader
        .groups(topics::contains)
        .offsets()
        .forEach((group, own) -> present.put(group, GroupSnapshot.byPartition(own)));
    reader.unread().stream()
        .filter(each -> each.is(Kind.UNREAD))
        .findFirst()
        .ifPresent(unread -> {
          throw ClusterException.unavailable(unread.text());
        });
    Set<PartitionId> ids =
        source.inTopics(topics::contains).offsets().values().stream()
            .flatMap(List::stream)
            .map(Commit::id)
            .collect(Collectors.toSet());
    ClusterLogs logs = new ClusterLogs(target, "target");
    PartitionFailures leftOut = (id, e) -> {};
    Map<PartitionId, Long> starts =
        logs.offsets(logs.locate(ids, leftOut), TopicCalls.EARLIEST, false, leftOut);
    return source.map((group, commit) -> {
      if (!topics.contains(commit.topic())) {
        return commit;
      }
      Long start = starts.get(commit.id());
      if (start == null) {
        return null;
      }
      long limit =
          Math.max(start, present.getOrDefault(group, Map.of()).getOrDefault(commit.id(), start));
      return commit.offset() <= limit
          ? commit
          : new Commit(commit.topic(), commit.partition(), limit, "");
    });
  }
}
