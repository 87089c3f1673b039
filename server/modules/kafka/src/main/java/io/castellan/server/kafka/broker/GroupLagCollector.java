package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.metrics.GroupMetricsSnapshot;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.PartitionHighWatermarkLookup;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lag.Assignments;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Computes the lag of this broker's groups. Committed offsets come from the group coordinator,
 * share group progress from the share coordinator, and the logs' ranges from the partition leaders.
 */
final class GroupLagCollector implements GroupMetricsSnapshot.Source, AutoCloseable {
  /**
   * The timeout for collecting group lag. Metrics scrapers time out after a few seconds, so a
   * partial report is better than a late one.
   */
  private static final int TIMEOUT_MS = 2_000;

  private static final int MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

  private final GroupCoordinatorService groups;
  private final ShareStatePersister sharePersister;
  private final Supplier<ClusterImage> cluster;
  private final EventLoop timer;
  private final PerBrokerClientCache<BrokerClient> clients;
  private final PartitionHighWatermarkLookup logOffsets;

  /**
   * The executor for the CPU-heavy steps of computing consumer lag, which iterate over all
   * committed offsets.
   */
  private final Executor worker = BlockingTaskThreadPools.cpu();

  /**
   * Creates a collector.
   *
   * @param sharePersister provides the progress of share groups
   */
  GroupLagCollector(
      GroupCoordinatorService groups,
      ShareStatePersister sharePersister,
      HostedPartitionRegistry partitions,
      Supplier<ClusterImage> cluster,
      InterBrokerTransport interBroker) {
    this.groups = groups;
    this.sharePersister = sharePersister;
    this.cluster = cluster;
    this.timer = interBroker.eventLoops().next();
    this.clients =
        interBroker.perBroker(
            new BrokerClientConfig(
                "group-lag", interBroker.timeouts().waitingAtMost(TIMEOUT_MS), MAX_RESPONSE_BYTES),
            (client, loop) -> client);
    this.logOffsets = new PartitionHighWatermarkLookup(partitions, cluster, clients);
  }

  @Override
  public void collect(Consumer<GroupMetricsSnapshot> report) {
    groups.collect(
        cluster.get(),
        (byState, offsets, shareKeys) ->
            worker.execute(() ->
                fetchShareOffsets(
                    shareKeys,
                    shareOffsets ->
                        worker.execute(
                            () -> fetchLogRanges(byState, offsets, shareOffsets, report)))));
  }

  /**
   * Adds a group's position in each partition that it has committed or is assigned. Runs on its
   * lane.
   */
  static void addPositions(
      Group group,
      Map<TopicPartition, CommittedOffset> committed,
      ClusterImage image,
      List<GroupLag> out) {
    committed.forEach((partition, offset) ->
        out.add(new GroupLag(group.id(), partition, Position.at(offset.offset()), null)));
    for (TopicPartition partition : assigned(group, image)) {
      if (!committed.containsKey(partition)) {
        out.add(new GroupLag(group.id(), partition, Position.UNCOMMITTED, null));
      }
    }
  }

  private static Set<TopicPartition> assigned(Group group, ClusterImage image) {
    Set<TopicPartition> assigned = new HashSet<>();
    if (group.isEmpty() || group instanceof ShareGroup) {
      return assigned;
    }
    if (group instanceof ClassicGroup classic) {
      if (classic.protocolType().equals("consumer")) {
        for (PersistedClassicGroup.StoredMember member : classic.describe().members()) {
          Assignments.ofClassic(member.assignment())
              .forEach((topic, partitions) ->
                  partitions.stream()
                      .filter(index -> image.partition(topic, index) != null)
                      .forEach(index -> assigned.add(new TopicPartition(topic, index))));
        }
      }
      return assigned;
    }
    // A server-side assignor assigns every partition of the subscribed topics.
    for (String name : Objects.requireNonNullElse(group.subscribedTopics(), Set.<String>of())) {
      TopicImage topic = image.topic(name);
      for (int index = 0; topic != null && index < topic.partitions().size(); index++) {
        assigned.add(new TopicPartition(name, index));
      }
    }
    return assigned;
  }

  /**
   * Fetches the progress of share partitions. Reports a partial result after a timeout, because
   * some share coordinators may be down.
   */
  private void fetchShareOffsets(
      List<SharePartitionKey> shareKeys, Consumer<List<GroupLag>> callback) {
    Queue<GroupLag> results = new ConcurrentLinkedQueue<>();
    AtomicInteger pending = new AtomicInteger(shareKeys.size());
    AtomicBoolean completed = new AtomicBoolean();
    Runnable complete =
        () -> {
          if (completed.compareAndSet(false, true)) {
            callback.accept(List.copyOf(results));
          }
        };
    if (shareKeys.isEmpty()) {
      complete.run();
      return;
    }
    ClusterImage image = cluster.get();
    for (SharePartitionKey key : shareKeys) {
      TopicImage topic = image.topic(key.topicId());
      sharePersister.summary(
          key,
          (error, summary) -> {
            if (topic != null && error == ErrorCode.NONE && summary.startOffset() >= 0) {
              results.add(
                  new GroupLag(
                      key.groupId(),
                      new TopicPartition(topic.name(), key.partition()),
                      Position.at(
                          summary.startOffset() + Math.max(0, summary.deliveryCompleteCount())),
                      null));
            }
            if (pending.decrementAndGet() == 0) {
              complete.run();
            }
          });
    }
    var _ = timer.schedule(complete, TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private void fetchLogRanges(
      Map<GroupMetricsSnapshot.Category, Integer> byState,
      List<GroupLag> consumers,
      List<GroupLag> shareOffsets,
      Consumer<GroupMetricsSnapshot> report) {
    int commits = (int) consumers.stream().filter(lag -> lag.position().isCommitted()).count();
    List<GroupLag> lags = new ArrayList<>(consumers);
    lags.addAll(shareOffsets);
    Set<TopicPartition> partitions =
        lags.stream().map(GroupLag::partition).collect(Collectors.toSet());
    CompletableFuture<Map<TopicPartition, Long>> starts = new CompletableFuture<>();
    CompletableFuture<Map<TopicPartition, Long>> ends = new CompletableFuture<>();
    logOffsets.findStarts(partitions, starts::complete);
    logOffsets.find(partitions, ends::complete);
    var _ =
        starts.thenAcceptBothAsync(
            ends,
            (start, end) ->
                report.accept(
                    new GroupMetricsSnapshot(byState, commits, withLogs(lags, start, end))),
            worker);
  }

  private static List<GroupLag> withLogs(
      List<GroupLag> lags, Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {
    Map<TopicPartition, LogRange> logs = LogRange.join(starts, ends);
    return lags.stream().map(lag -> lag.withLog(logs.get(lag.partition()))).toList();
  }

  /** Closes the connections to brokers that are no longer live. */
  void retain(Set<Integer> liveBrokers) {
    clients.retain(liveBrokers);
  }

  @Override
  public void close() {
    clients.close();
  }
}
