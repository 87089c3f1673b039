package io.castellan.server.kafka.broker;

import io.castellan.server.config.DeadLetterSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.share.ShareSettings;
import io.castellan.server.kafka.sharehost.DeadLetterTopics;
import java.util.function.Supplier;

/** Provides the effective config of share groups. Thread-safe. */
final class ShareGroupRules {
  private final Supplier<Settings> broker;
  private final GroupRules<Rules> rules;

  private record Rules(
      ShareSettings records, DeadLetterTopics.Wish deadLetters, MemberTimes members) {}

  ShareGroupRules(Supplier<Settings> broker, Supplier<ClusterImage> cluster) {
    this.broker = broker;
    this.rules = new GroupRules<>(broker, cluster, ShareGroupRules::read);
  }

  /** Returns the group's record delivery config. */
  ShareSettings records(String groupId) {
    return rules.of(groupId).records;
  }

  /** Returns the group's dead-letter queue config. */
  DeadLetterTopics.Wish deadLetters(String groupId) {
    return rules.of(groupId).deadLetters;
  }

  /** Returns the broker-wide config for dead-letter topics. */
  DeadLetterSettings deadLetterTopics() {
    return DeadLetterSettings.of(broker.get());
  }

  /** Returns the group's session timeout and heartbeat interval. */
  MemberTimes members(String groupId) {
    return rules.of(groupId).members;
  }

  private static Rules read(Settings group) {
    String topic = group.getText("errors.deadletterqueue.topic.name");
    return new Rules(
        new ShareSettings(
            group.getInt("share.record.lock.duration.ms"),
            group.getInt("share.partition.max.record.locks"),
            group.getInt("share.delivery.count.limit"),
            group.getBoolean("share.renew.acknowledge.enable"),
            group.getText("share.isolation.level").equals("read_committed"),
            !topic.isEmpty(),
            ShareSettings.Reset.of(group.getText("share.auto.offset.reset"))),
        new DeadLetterTopics.Wish(
            topic, group.getBoolean("errors.deadletterqueue.copy.record.enable")),
        new MemberTimes(
            group.getInt("share.session.timeout.ms"), group.getInt("share.heartbeat.interval.ms")));
  }
}
