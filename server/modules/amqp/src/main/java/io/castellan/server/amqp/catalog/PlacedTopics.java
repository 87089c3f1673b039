package io.castellan.server.amqp.catalog;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The topics whose replicas the AMQP server places: the internal ones, and those that streams have
 * created.
 */
public record PlacedTopics(LogCluster cluster, Definitions definitions) {
  /** Returns those that exist. */
  public List<TopicView> all() {
    return Stream.concat(
            Stream.of(InternalTopic.values()).map(topic -> topic.view(cluster)),
            definitions.all(TopicLink.class).flatMap(link -> Stream.ofNullable(stream(link))))
        .filter(topic -> !topic.partitions().isEmpty())
        .toList();
  }

  private @Nullable TopicView stream(TopicLink link) {
    Queue queue = definitions.queue(link.queueId());
    return queue == null || !link.created() || !link.topicId().equals(cluster.topicId(link.topic()))
        ? null
        : new TopicView(
            link.topic(),
            Kind.STREAM,
            streamReplicas(queue),
            cluster.minInSync(link.topic()),
            cluster.partitions(link.topic()),
            cluster.isBalancing());
  }

  /** Returns how many replicas a stream asks for. */
  public static int streamReplicas(Queue stream) {
    FieldValue argument = stream.arguments().get("x-initial-cluster-size");
    Long size = argument == null ? null : argument.asLong();
    return size == null || size < 0
        ? InternalTopic.REPLICAS
        : (int) Math.max(1, Math.min(size, Integer.MAX_VALUE));
  }

  /** Returns the partitions, by topic, that pass a test. */
  public Map<String, List<Integer>> select(BiPredicate<TopicView, Integer> test) {
    Map<String, List<Integer>> selected = new TreeMap<>();
    for (TopicView topic : all()) {
      for (int partition = 0; partition < topic.partitions().size(); partition++) {
        if (test.test(topic, partition)) {
          selected.computeIfAbsent(topic.name(), name -> new ArrayList<>()).add(partition);
        }
      }
    }
    return selected;
  }

  /** Returns where a queue is, or the first partition of a stream. Null for a transient queue. */
  public LogCluster.@Nullable Placement placement(Queue queue) {
    TopicLink link = queue.type() == QueueType.STREAM ? definitions.topicLink(queue.id()) : null;
    List<LogCluster.Placement> partitions =
        cluster.partitions(link != null ? link.topic() : queue.shard().topic());
    int index = link != null ? 0 : queue.shard().partition();
    return index < partitions.size() ? partitions.get(index) : null;
  }

  /** Returns the queues and streams that are stored in some partitions. */
  public Stream<Queue> queuesIn(Map<String, List<Integer>> partitions) {
    return definitions
        .all(Queue.class)
        .filter(queue -> {
          TopicLink link = definitions.topicLink(queue.id());
          return link != null
              ? partitions.containsKey(link.topic())
              : partitions
                  .getOrDefault(queue.shard().topic(), List.of())
                  .contains(queue.shard().partition());
        });
  }
}
