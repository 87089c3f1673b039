package io.castellan.server.copy.restore;

import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Shows other tests what a restore of everything would bring back. */
public record PlannedRestore(
    BackupReader reader,
    Set<String> topics,
    GroupSnapshot groups,
    List<Difference> doubts,
    List<String> warnings) {
  public static PlannedRestore of(BackupStore store) throws IOException {
    return of(store, Long.MAX_VALUE, "");
  }

  /** Takes {@code --until}, and {@code --cut} or nothing. */
  public static PlannedRestore of(BackupStore store, long untilMs, String cut) throws IOException {
    var plan =
        new RestorePlan(
            store,
            RestorePoint.choose(store, null, untilMs, name -> true),
            new TopicChoice(),
            "*",
            Map.of(),
            cut.isEmpty() ? null : TimeCut.Rule.valueOf(cut),
            difference -> false);
    return new PlannedRestore(
        plan.reader, plan.topics.keySet(), plan.groups(), plan.doubts, plan.warnings);
  }

  /** Returns a group's offset in a topic's first partition, or 0. */
  public long offset(String group, String topic) {
    return GroupSnapshot.byPartition(groups.offsets().get(group))
        .getOrDefault(new PartitionId(topic, 0), 0L);
  }

  public List<String> doubtNames() {
    return doubts.stream().map(Difference::name).toList();
  }
}
