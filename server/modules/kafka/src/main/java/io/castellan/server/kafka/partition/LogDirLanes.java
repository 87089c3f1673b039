package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.util.concurrent.Executor;

/**
 * The threads that use one log directory. Directories share none of them, so that a disk that
 * blocks delays only its own partitions.
 *
 * @param storage the lanes that own the directory's partitions, not yet started; the log manager
 *     starts and closes them
 * @param checkpoints writes the directory's checkpoint files. Nothing slower may run on it, because
 *     StopReplica requests and follower truncations wait for these writes
 * @param deferredWrites runs blocking writes that may be delayed a little
 * @param reads runs reads of data that may not be in the page cache
 */
public record LogDirLanes(
    LaneGroup storage, Lane checkpoints, Executor deferredWrites, Executor reads) {}
