package io.castellan.server.kafka.broker;

import io.castellan.server.config.Settings;
import io.castellan.server.config.ShareGroupDeadLetterSettings;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import io.castellan.server.kafka.share.runtime.DeadLetterTopicProducer;
import java.util.function.Supplier;

/** Provides the effective config of share groups. Thread-safe. */
final class ShareGroupConfigProvider {
  private static final String INTERVAL = "share.assignment.interval.ms";

  private final Supplier<Settings> brokerConfig;
  private final Supplier<ClusterImage> cluster;
  private final GroupConfigCache<ParsedConfig> configs;

  private record ParsedConfig(
      SharePartitionConfig partitionConfig,
      DeadLetterTopicProducer.DeadLetterTarget deadLetterConfig,
      MemberHeartbeatConfig memberTimeouts,
      int assignmentIntervalMs) {}

  ShareGroupConfigProvider(Supplier<Settings> brokerConfig, Supplier<ClusterImage> cluster) {
    this.brokerConfig = brokerConfig;
    this.cluster = cluster;
    this.configs =
        new GroupConfigCache<>(brokerConfig, cluster, group -> parse(group, brokerConfig.get()));
  }

  /** Returns the config that governs how records are delivered to the share group's consumers. */
  SharePartitionConfig partitionConfig(String groupId) {
    SharePartitionConfig config = configs.get(groupId).partitionConfig;
    return config.deadLettersEnabled() && !cluster.get().supportsDeadLetters()
        ? config.withoutDeadLetters()
        : config;
  }

  /** Returns the group's dead-letter queue config. */
  DeadLetterTopicProducer.DeadLetterTarget deadLetterConfig(String groupId) {
    return configs.get(groupId).deadLetterConfig;
  }

  /** Returns the broker-wide config for dead-letter topics. */
  ShareGroupDeadLetterSettings deadLetterTopics() {
    return ShareGroupDeadLetterSettings.of(brokerConfig.get());
  }

  /** Returns the group's session timeout and heartbeat interval. */
  MemberHeartbeatConfig memberTimeouts(String groupId) {
    return configs.get(groupId).memberTimeouts;
  }

  /** Returns the minimum time between two assignments of the group, which is 0 unless it is set. */
  int assignmentIntervalMs(String groupId) {
    return configs.get(groupId).assignmentIntervalMs;
  }

  private static ParsedConfig parse(Settings group, Settings broker) {
    String topic = group.getText("errors.deadletterqueue.topic.name");
    return new ParsedConfig(
        new SharePartitionConfig(
            group.getInt("share.record.lock.duration.ms"),
            group.getInt("share.partition.max.record.locks"),
            group.getInt("share.delivery.count.limit"),
            group.getBoolean("share.renew.acknowledge.enable"),
            group.getText("share.isolation.level").equals("read_committed"),
            !topic.isEmpty(),
            SharePartitionConfig.AutoOffsetReset.of(group.getText("share.auto.offset.reset"))),
        new DeadLetterTopicProducer.DeadLetterTarget(
            topic, group.getBoolean("errors.deadletterqueue.copy.record.enable")),
        new MemberHeartbeatConfig(
            group.getInt("share.session.timeout.ms"), group.getInt("share.heartbeat.interval.ms")),
        group.isSet(INTERVAL) || broker.isSet("group." + INTERVAL) ? group.getInt(INTERVAL) : 0);
  }
}
