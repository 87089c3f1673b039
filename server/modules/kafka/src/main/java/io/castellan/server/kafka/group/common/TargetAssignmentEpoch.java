package io.castellan.server.kafka.group.common;

/**
 * The group epoch for which the target assignment was computed.
 *
 * @param timeMs when it was computed; for an empty consumer group, when the group became empty
 */
public record TargetAssignmentEpoch(int epoch, long timeMs) {}
