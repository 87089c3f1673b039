package io.castellan.server.kafka.group;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to commit offsets for a group.
 *
 * @param producer the transactional producer; null for a non-transactional commit
 */
public record CommitOffsetsRequest(
    OffsetCommitterIdentity committer,
    CoordinatorResult.@Nullable Producer producer,
    List<Offset> offsets) {

  /** The offset to commit for one partition. */
  public record Offset(TopicPartition partition, CommittedOffset committed) {}
}
