package io.castellan.server.kafka.broker;

import io.castellan.server.config.Settings;
import io.castellan.server.config.StreamsGroupSettings;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.streams.EffectiveStreamsGroupConfig;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.function.Supplier;

/** Creates and wires the support for Kafka Streams groups (KIP-1071). */
final class StreamsGroupFactory {
  private final GroupConfigCache<EffectiveStreamsGroupConfig> groupConfigs;
  private final Supplier<ClusterImage> cluster;

  StreamsGroupFactory(
      StreamsGroupSettings config,
      Supplier<Settings> brokerConfig,
      Supplier<ClusterImage> cluster) {

    this.groupConfigs =
        new GroupConfigCache<>(
            brokerConfig, cluster, group -> parseConfig(group, config.maxSize()));
    this.cluster = cluster;
  }

  private static EffectiveStreamsGroupConfig parseConfig(Settings group, int maxSize) {
    return new EffectiveStreamsGroupConfig(
        group.getInt("streams.session.timeout.ms"),
        group.getInt("streams.heartbeat.interval.ms"),
        maxSize,
        group.getInt("streams.task.offset.interval.ms"),
        group.getLong("streams.acceptable.recovery.lag"),
        group.getInt("streams.initial.rebalance.delay.ms"),
        group.getInt("streams.assignment.interval.ms"),
        group.getInt("streams.num.standby.replicas"),
        group.getList("streams.rack.aware.assignment.tags"));
  }

  ModernGroup.Factory factory() {
    return (groupId, shardHandle) ->
        new StreamsGroup(groupId, shardHandle, groupConfigs::get, cluster);
  }
}
