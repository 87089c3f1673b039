package io.castellan.server.kafka.group.common;

/**
 * The broker configs for classic groups and committed offsets.
 *
 * @param minSessionTimeoutMs {@code group.min.session.timeout.ms}
 * @param maxSessionTimeoutMs {@code group.max.session.timeout.ms}
 * @param initialRebalanceDelayMs {@code group.initial.rebalance.delay.ms}
 * @param maxMembers {@code group.max.size}
 * @param maxOffsetMetadataBytes {@code offset.metadata.max.bytes}
 * @param offsetsRetentionMs {@code offsets.retention.minutes}, in milliseconds
 * @param kraft whether to answer as Apache Kafka 4 does, where 3.9 in ZooKeeper mode differs
 */
public record GroupCoordinatorOptions(
    int minSessionTimeoutMs,
    int maxSessionTimeoutMs,
    int initialRebalanceDelayMs,
    int maxMembers,
    int maxOffsetMetadataBytes,
    long offsetsRetentionMs,
    boolean kraft) {

  public boolean allowsSessionTimeout(int timeoutMs) {
    return timeoutMs >= minSessionTimeoutMs && timeoutMs <= maxSessionTimeoutMs;
  }
}
