package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.controller.core.DeletionCounts;
import io.castellan.server.kafka.zk.channel.ChannelStats;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the controller's state, which its lane copies at each refresh. They are 0 or
 * absent on the other brokers. Thread-safe.
 */
public final class ZkControllerMetrics {
  private volatile DeletionCounts deletions = DeletionCounts.NONE;
  private volatile List<ChannelStats> channels = List.of();

  private ZkControllerMetrics() {}

  /**
   * Declares the metrics.
   *
   * @param active supplies this broker's controller, or null; called on the lane
   */
  public static void declare(
      MetricRegistry registry, Lane lane, Supplier<@Nullable ControllerStateMachineRunner> active) {
    ZkControllerMetrics metrics = new ZkControllerMetrics();
    registry.onRefresh(() ->
        CompletableFuture.runAsync(() -> metrics.update(active.get()), lane)
            .completeOnTimeout(
                null, 1, TimeUnit.SECONDS)); // A busy controller must not hold up a scrape.
    metrics.declareDeletions(registry);
    metrics.declareChannels(registry);
  }

  private void update(@Nullable ControllerStateMachineRunner runner) {
    deletions = runner == null ? DeletionCounts.NONE : runner.controller().deletionCounts();
    channels = runner == null ? List.of() : runner.channelStats();
  }

  private void declareDeletions(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.controller", "KafkaController");
    registry.gauge(
        type.metric("TopicsToDeleteCount", "Topics whose deletion is not complete; ZooKeeper mode"),
        () -> deletions.topics());
    registry.gauge(
        type.metric(
            "ReplicasToDeleteCount", "Replicas of those topics that remain; ZooKeeper mode"),
        () -> deletions.replicas());
    registry.gauge(
        type.metric(
            "TopicsIneligibleToDeleteCount",
            "Topics whose deletion waits for an offline broker or log directory; ZooKeeper mode"),
        () -> deletions.blockedTopics());
    registry.gauge(
        type.metric(
            "ReplicasIneligibleToDeleteCount",
            "Offline replicas that such a deletion waits for; ZooKeeper mode"),
        () -> deletions.blockedReplicas());
  }

  private void declareChannels(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.controller", "ControllerChannelManager");
    registry.gauge(
        type.metric(
            "TotalQueueSize", "Requests that the controller has yet to send; ZooKeeper mode"),
        () -> channels.stream().mapToInt(ChannelStats::queueSize).sum());
    PerEntityMetrics<ChannelStats> each =
        registry.forEach(
            () -> channels,
            channel -> MetricLabels.of("broker-id", Integer.toString(channel.brokerId())));
    each.gauge(
        type.metric("QueueSize", "Those for the broker `broker-id`"), ChannelStats::queueSize);
    each.timer(
        type.metric(
            "RequestRateAndQueueTimeMs",
            "Time that a request for that broker waits for the one before it, in milliseconds"),
        ChannelStats::queueMicros);
  }
}
