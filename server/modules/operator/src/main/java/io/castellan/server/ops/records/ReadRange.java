package io.castellan.server.ops.records;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.Map;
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
  long end(PartitionId id) {
    return ends == null ? Long.MAX_VALUE : requireNonNull(ends.get(id));
  }
}
