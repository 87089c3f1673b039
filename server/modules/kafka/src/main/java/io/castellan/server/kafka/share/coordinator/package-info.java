/**
 * The share coordinator (KIP-932), which persists the start offset and record states of each share
 * partition. Its clients are partition leaders and group coordinators.
 *
 * <p>Its log, {@code __share_group_state}, holds snapshots and incremental updates, so unlike the
 * other coordinator logs it cannot be compacted. Instead, a prefix is deleted periodically, after
 * every share partition has a newer snapshot ({@link
 * io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard#snapshotAll}).
 */
@NullMarked
package io.castellan.server.kafka.share.coordinator;

import org.jspecify.annotations.NullMarked;
