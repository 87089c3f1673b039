package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes a partition. A null list is unchanged. Each change raises the partition epoch, and one
 * that names a leader also raises the leader epoch.
 *
 * @param leader the new leader, -1 for none, or -2 for no change
 * @param leaderRecoveryState the new state, or -1 for no change
 */
@Versions(last = 2, flexibleSince = 0)
public record PartitionChangeRecord(
    @Default("-1") int partitionId,
    Uuid topicId,
    @Tag(0) @Default("null") @Nullable List<Integer> isr,
    @Tag(1) @Default("-2") int leader,
    @Tag(2) @Default("null") @Nullable List<Integer> replicas,
    @Tag(3) @Default("null") @Nullable List<Integer> removingReplicas,
    @Tag(4) @Default("null") @Nullable List<Integer> addingReplicas,
    @Tag(5) @Default("-1") byte leaderRecoveryState,
    @Since(1) @Tag(8) @Default("null") @Nullable List<Uuid> directories,
    @Since(2) @Tag(6) @Default("null") @Nullable List<Integer> eligibleLeaderReplicas,
    @Since(2) @Tag(7) @Default("null") @Nullable List<Integer> lastKnownElr)
    implements MetadataRecord {}
