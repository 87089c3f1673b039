package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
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
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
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
 * share group progress from the share coordinator, and end offsets from the partition leaders. Each
 * leader gets one request for all of its partitions.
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
  private final PartitionHighWatermarkLookup endOffsets;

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
            new BrokerClientConfig("group-lag", TIMEOUT_MS, TIMEOUT_MS, MAX_RESPONSE_BYTES),
            (client, loop) -> client);
    this.endOffsets = new PartitionHighWatermarkLookup(partitions, cluster, clients);
  }

  @Override
  public void collect(Consumer<GroupMetricsSnapshot> report) {
    groups.collect(
        (byState, offsets, shareKeys) ->
            worker.execute(
                () ->
                    fetchShareOffsets(
                        shareKeys,
                        shareOffsets ->
                            worker.execute(
                                () -> fetchEndOffsets(byState, offsets, shareOffsets, report)))));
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
                      summary.startOffset() + Math.max(0, summary.deliveryCompleteCount()),
                      -1));
            }
            if (pending.decrementAndGet() == 0) {
              complete.run();
            }
          });
    }
    var unused = timer.schedule(complete, TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private void fetchEndOffsets(
      Map<String, Integer> byState,
      List<GroupLag> committed,
      List<GroupLag> shareOffsets,
      Consumer<GroupMetricsSnapshot> report) {
    List<GroupLag> offsets = new ArrayList<>(committed);
    offsets.addAll(shareOffsets);
    endOffsets.find(
        offsets.stream().map(GroupLag::partition).collect(Collectors.toSet()),
        results ->
            worker.execute(
                () ->
                    report.accept(
                        new GroupMetricsSnapshot(
                            byState, committed.size(), withEndOffsets(offsets, results)))));
  }

  private static List<GroupLag> withEndOffsets(
      List<GroupLag> offsets, Map<TopicPartition, Long> endOffsets) {
    return offsets.stream()
        .map(
            lag ->
                new GroupLag(
                    lag.group(),
                    lag.partition(),
                    lag.committedOffset(),
                    endOffsets.getOrDefault(lag.partition(), -1L)))
        .toList();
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
