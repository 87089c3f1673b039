package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.GroupLag;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.metrics.GroupReport;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.LogEnds;
import io.castellan.server.kafka.sharehost.StateStore;
import io.castellan.server.net.SlowTasks;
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
final class GroupSurvey implements GroupReport.Source, AutoCloseable {
  /**
   * Metrics scrapers time out after a few seconds, so a partial report is better than a late one.
   */
  private static final int PATIENCE_MS = 2_000;

  private static final int MAX_ANSWER_BYTES = 64 * 1024 * 1024;

  private final Groups groups;
  private final StateStore states;
  private final Supplier<ClusterImage> cluster;
  private final EventLoop timer;
  private final PerBroker<BrokerLink> links;
  private final LogEnds ends;

  /** Runs the work that iterates over every offset. */
  private final Executor worker = SlowTasks.executor();

  /**
   * @param states knows how far share groups are
   */
  GroupSurvey(
      Groups groups,
      StateStore states,
      PartitionTable partitions,
      Supplier<ClusterImage> cluster,
      InterBrokerTransport interBroker) {
    this.groups = groups;
    this.states = states;
    this.cluster = cluster;
    this.timer = interBroker.eventLoops().next();
    this.links =
        interBroker.perBroker(
            new LinkSettings("group-lag", PATIENCE_MS, PATIENCE_MS, MAX_ANSWER_BYTES),
            (link, loop) -> link);
    this.ends = new LogEnds(partitions, cluster, links);
  }

  @Override
  public void collect(Consumer<GroupReport> report) {
    groups.collect(
        (byState, offsets, shared) ->
            worker.execute(
                () ->
                    findShared(
                        shared,
                        found -> worker.execute(() -> findEnds(byState, offsets, found, report)))));
  }

  /**
   * Fetches the progress of share partitions. Reports a partial result after a timeout, because
   * some share coordinators may be down.
   */
  private void findShared(List<ShareKey> shared, Consumer<List<GroupLag>> found) {
    Queue<GroupLag> known = new ConcurrentLinkedQueue<>();
    AtomicInteger open = new AtomicInteger(shared.size());
    AtomicBoolean told = new AtomicBoolean();
    Runnable tell =
        () -> {
          if (told.compareAndSet(false, true)) {
            found.accept(List.copyOf(known));
          }
        };
    if (shared.isEmpty()) {
      tell.run();
      return;
    }
    ClusterImage image = cluster.get();
    for (ShareKey key : shared) {
      TopicImage topic = image.topic(key.topicId());
      states.summary(
          key,
          (error, summary) -> {
            if (topic != null && error == ErrorCode.NONE && summary.startOffset() >= 0) {
              known.add(
                  new GroupLag(
                      key.groupId(),
                      new TopicPartition(topic.name(), key.partition()),
                      summary.startOffset() + Math.max(0, summary.completeCount()),
                      -1));
            }
            if (open.decrementAndGet() == 0) {
              tell.run();
            }
          });
    }
    var unused = timer.schedule(tell, PATIENCE_MS, TimeUnit.MILLISECONDS);
  }

  private void findEnds(
      Map<String, Integer> byState,
      List<GroupLag> committed,
      List<GroupLag> shared,
      Consumer<GroupReport> report) {
    List<GroupLag> offsets = new ArrayList<>(committed);
    offsets.addAll(shared);
    ends.find(
        offsets.stream().map(GroupLag::partition).collect(Collectors.toSet()),
        known ->
            worker.execute(
                () ->
                    report.accept(
                        new GroupReport(byState, committed.size(), joined(offsets, known)))));
  }

  private static List<GroupLag> joined(List<GroupLag> offsets, Map<TopicPartition, Long> ends) {
    return offsets.stream()
        .map(
            one ->
                new GroupLag(
                    one.group(),
                    one.partition(),
                    one.committed(),
                    ends.getOrDefault(one.partition(), -1L)))
        .toList();
  }

  /** Closes the connections to brokers that are no longer live. */
  void retain(Set<Integer> liveBrokers) {
    links.retain(liveBrokers);
  }

  @Override
  public void close() {
    links.close();
  }
}
