package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Looks up the high watermarks of partitions, locally or from their leaders. Thread-safe; callbacks
 * may run on any thread.
 */
public final class LogEnds {
  /** The ListOffsets version, supported by every broker that can be in a cluster with this one. */
  private static final int VERSION = 5;

  private static final long LATEST = -1;
  private static final long UNKNOWN = -1;

  private final PartitionTable partitions;
  private final Supplier<ClusterImage> cluster;
  private final PerBroker<BrokerLink> peers;

  /**
   * Creates a finder.
   *
   * @param partitions the partitions hosted on this broker
   * @param cluster supplies the current partition leaders
   * @param peers the connections to other brokers
   */
  public LogEnds(
      PartitionTable partitions, Supplier<ClusterImage> cluster, PerBroker<BrokerLink> peers) {
    this.partitions = partitions;
    this.cluster = cluster;
    this.peers = peers;
  }

  /**
   * Looks up the high watermark of a partition.
   *
   * @param found receives it, or -1 if the leader is unavailable
   */
  public void find(TopicPartition partition, Consumer<Long> found) {
    find(Set.of(partition), ends -> found.accept(ends.getOrDefault(partition, UNKNOWN)));
  }

  /**
   * Looks up the high watermarks of partitions, with one request per leader.
   *
   * @param found called once; partitions whose leader is unavailable are omitted
   */
  public void find(Collection<TopicPartition> wanted, Consumer<Map<TopicPartition, Long>> found) {
    Map<TopicPartition, Long> ends = new ConcurrentHashMap<>();
    Map<BrokerLink, Map<String, List<ListOffsets.Request.Partition>>> elsewhere = new HashMap<>();
    ClusterImage image = cluster.get();
    for (TopicPartition partition : wanted) {
      PartitionProxy hosted = partitions.find(partition);
      if (hosted != null && hosted.role().leads()) {
        ends.put(partition, hosted.view().highWatermark());
        continue;
      }
      PartitionImage known = image.partition(partition.topic(), partition.partition());
      BrokerLink leader = known == null ? null : peers.to(image.broker(known.leader()));
      if (leader != null) {
        elsewhere
            .computeIfAbsent(leader, link -> new HashMap<>())
            .computeIfAbsent(partition.topic(), topic -> new ArrayList<>())
            .add(new ListOffsets.Request.Partition(partition.partition(), -1, LATEST, 1));
      }
    }
    if (elsewhere.isEmpty()) {
      found.accept(ends);
      return;
    }
    AtomicInteger open = new AtomicInteger(elsewhere.size());
    Runnable onHeard =
        () -> {
          if (open.decrementAndGet() == 0) {
            found.accept(ends);
          }
        };
    elsewhere.forEach((leader, topics) -> ask(leader, topics, ends, onHeard));
  }

  private static void ask(
      BrokerLink leader,
      Map<String, List<ListOffsets.Request.Partition>> topics,
      Map<TopicPartition, Long> ends,
      Runnable onHeard) {
    List<ListOffsets.Request.Topic> asked = new ArrayList<>();
    topics.forEach((topic, numbers) -> asked.add(new ListOffsets.Request.Topic(topic, numbers)));
    leader.send(
        ApiKey.LIST_OFFSETS,
        VERSION,
        new ListOffsets.Request(-1, (byte) 0, asked, 0),
        ListOffsets.Response.class,
        new Reply<ListOffsets.Response>() {
          @Override
          public void onAnswer(ListOffsets.Response answer) {
            for (ListOffsets.Response.TopicResponse topic : answer.topics()) {
              for (ListOffsets.Response.PartitionResponse one : topic.partitions()) {
                if (one.errorCode() == ErrorCode.NONE.code()) {
                  ends.put(new TopicPartition(topic.name(), one.partitionIndex()), one.offset());
                }
              }
            }
            onHeard.run();
          }

          @Override
          public void onFailure(String reason) {
            onHeard.run();
          }
        });
  }
}
