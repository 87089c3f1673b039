package io.castellan.server.ops.records;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The offsets to read.
 *
 * @param ends exclusive; null to follow the partitions
 * @param grows whether partitions that are added later are read too
 */
public record ReadRange(
    Map<PartitionId, Long> starts,
    @Nullable Map<PartitionId, Long> ends,
    boolean grows,
    boolean readCommitted) {
  /** Returns this range's starts in some partitions. One that was added later starts at 0. */
  public Map<PartitionId, Long> startsOf(Set<PartitionId> ids) {
    Map<PartitionId, Long> found = new HashMap<>();
    for (PartitionId id : ids) {
      if (ends == null || ends.containsKey(id)) {
        found.put(id, starts.getOrDefault(id, 0L));
      }
    }
    return found;
  }

  long end(PartitionId id) {
    return ends == null ? Long.MAX_VALUE : requireNonNull(ends.get(id));
  }
}
