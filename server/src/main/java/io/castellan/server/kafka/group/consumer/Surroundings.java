package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import java.util.function.Supplier;

/**
 * The configuration and services that consumer groups depend on.
 *
 * @param times looks up session timeouts and heartbeat intervals
 * @param cluster supplies the current cluster metadata
 * @param classics creates the classic group on a downgrade
 */
public record Surroundings(
    ConsumerRules rules,
    MemberTimes.Lookup times,
    Supplier<ClusterImage> cluster,
    TopicSearch search,
    ClassicGroups classics) {}
