package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * The configuration and services that share groups depend on.
 *
 * @param maxMembers {@code group.share.max.size}
 * @param heartbeatConfigs looks up session timeouts and heartbeat intervals
 * @param assignmentIntervalMs looks up the minimum time between two assignments of a group
 * @param cluster supplies the current cluster metadata
 * @param stateClient initializes and deletes share partition state
 */
public record ShareGroupConfigAndServices(
    int maxMembers,
    MemberHeartbeatConfig.Lookup heartbeatConfigs,
    ToIntFunction<String> assignmentIntervalMs,
    Supplier<ClusterImage> cluster,
    ShareGroupStateClient stateClient) {}
