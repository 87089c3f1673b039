package io.castellan.server.kafka.group.streams;

import java.util.List;

/**
 * The effective config of a streams group: its own {@code streams.*} configs, falling back to the
 * broker's {@code group.streams.*}.
 *
 * @param maxSize the maximum number of members
 * @param acceptableRecoveryLag the maximum lag at which a task's state counts as caught up
 * @param initialRebalanceDelayMs how long the first assignment of an empty group waits for more
 *     members
 * @param assignmentIntervalMs the minimum time between task assignments
 * @param rackTags the client tags across which standby tasks are spread
 */
public record EffectiveStreamsGroupConfig(
    int sessionTimeoutMs,
    int heartbeatIntervalMs,
    int maxSize,
    int taskOffsetIntervalMs,
    long acceptableRecoveryLag,
    int initialRebalanceDelayMs,
    int assignmentIntervalMs,
    int standbyReplicas,
    List<String> rackTags) {}
