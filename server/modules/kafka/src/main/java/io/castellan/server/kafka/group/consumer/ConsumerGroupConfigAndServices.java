package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.function.Supplier;

/**
 * The configuration and services that consumer groups depend on.
 *
 * @param heartbeatConfigs looks up session timeouts and heartbeat intervals
 * @param cluster supplies the current cluster metadata
 * @param classicFactory creates the classic group on a downgrade
 */
public record ConsumerGroupConfigAndServices(
    ConsumerGroupBrokerConfig options,
    MemberHeartbeatConfig.Lookup heartbeatConfigs,
    Supplier<ClusterImage> cluster,
    TopicRegexResolver regexResolver,
    ClassicGroupFactory classicFactory) {}
