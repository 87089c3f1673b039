package io.castellan.server.kafka.coordinator;

import java.util.concurrent.Executor;

/**
 * The means to load an internal topic's partitions from one log directory. Each directory has its
 * own, so that a stalled disk delays only the coordinators whose logs are on it.
 *
 * @param loader runs loads, which block on disk I/O, in parallel if it has several threads
 * @param checkpoints the checkpoints of the partitions in that directory
 */
public record CoordinatorDiskAccess(Executor loader, CoordinatorStateCheckpointStore checkpoints) {}
