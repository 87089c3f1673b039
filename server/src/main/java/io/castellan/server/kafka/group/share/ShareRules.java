package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.MemberTimes;
import java.util.function.Supplier;

/**
 * The configuration and services that share groups depend on.
 *
 * @param maxMembers {@code group.share.max.size}
 * @param times looks up session timeouts and heartbeat intervals
 * @param cluster supplies the current cluster metadata
 * @param states initializes and deletes share partition state
 */
public record ShareRules(
    int maxMembers, MemberTimes.Lookup times, Supplier<ClusterImage> cluster, GroupStates states) {}
