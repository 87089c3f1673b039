package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sets the whole state of a partition.
 *
 * @param leader the leader's broker id, or -1
 * @param leaderRecoveryState 1 while the leader is recovering from an unclean election, otherwise 0
 * @param directories the log directory of each replica, in the order of {@code replicas}
 */
@Versions(last = 2, flexibleSince = 0)
public record PartitionRecord(
    @Default("-1") int partitionId,
    Uuid topicId,
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> removingReplicas,
    List<Integer> addingReplicas,
    @Default("-1") int leader,
    @Tag(0) byte leaderRecoveryState,
    @Default("-1") int leaderEpoch,
    @Default("-1") int partitionEpoch,
    @Since(1) List<Uuid> directories,
    @Since(2) @Tag(1) @Default("null") @Nullable List<Integer> eligibleLeaderReplicas,
    @Since(2) @Tag(2) @Default("null") @Nullable List<Integer> lastKnownElr)
    implements MetadataRecord {}
