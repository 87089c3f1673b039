package io.castellan.compat.harness;

import io.castellan.testing.EveryBroker;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;

/**
 * Creates and deletes the topics of a {@link KafkaCluster}, and waits for their leaders and ISRs.
 */
public final class TestTopics {
  private final KafkaCluster cluster;

  TestTopics(KafkaCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Waits until a broker describes the topic as expected.
   *
   * @param expected for each partition in order, part of a line such as {@code Leader: 1 Replicas:
   *     1,2 Isr: 2,1}
   */
  public void awaitDescribed(int id, String topic, String... expected) {
    EveryBroker.of(List.of(cluster.port(id)))
        .awaitPartitions(
            topic,
            List.of(expected).toString(),
            all ->
                all.size() == expected.length
                    && all.stream()
                        .allMatch(each ->
                            describe(each).contains(expected[each.partitionIndex()] + " ")));
  }

  private static String describe(MetadataResponsePartition partition) {
    return "Leader: %d Replicas: %s Isr: %s "
        .formatted(
            partition.leaderId(), join(partition.replicaNodes()), join(partition.isrNodes()));
  }

  private static String join(List<Integer> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /**
   * Creates a topic with these replicas for each partition, and waits until every broker has it.
   */
  public void create(String topic, List<List<Integer>> assignment) {
    Map<Integer, List<Integer>> replicas = new TreeMap<>();
    assignment.forEach(ids -> replicas.put(replicas.size(), ids));
    cluster.everyBroker().awaitBrokers(cluster.runningPorts().size());
    admin(admin -> admin.createTopics(List.of(new NewTopic(topic, replicas))).all());
    cluster.everyBroker().awaitTopic(topic);
  }

  public void delete(String... topics) {
    admin(admin -> admin.deleteTopics(List.of(topics)).all());
    List.of(topics).forEach(cluster.everyBroker()::awaitNoTopic);
  }

  /** Creates a topic with a replica on every broker and leaders assigned round-robin. */
  public void createFullyReplicated(String topic, int partitions) {
    List<Integer> ids = cluster.brokers();
    create(
        topic,
        IntStream.range(0, partitions)
            .mapToObj(partition ->
                IntStream.range(0, ids.size())
                    .mapToObj(i -> ids.get((partition + i) % ids.size()))
                    .toList())
            .toList());
  }

  /** Returns the leader of the topic's first partition. */
  public int leader(String topic) {
    AtomicInteger leader = new AtomicInteger();
    cluster
        .everyBroker()
        .awaitPartitions(
            topic,
            "a leader",
            all -> {
              leader.set(all.get(0).leaderId());
              return leader.get() >= 0;
            });
    return leader.get();
  }

  /** Waits until every broker reports an ISR of the given size for each partition of the topic. */
  public void awaitInSync(String topic, int replicas, int partitions) {
    cluster
        .everyBroker()
        .awaitPartitions(
            topic,
            replicas + " replicas in sync",
            all ->
                all.size() == partitions
                    && all.stream().allMatch(each -> each.isrNodes().size() == replicas));
  }

  /**
   * Waits until the broker leads a partition of the topic and is its only ISR member. Only the
   * first running broker is asked, because another may be cut off from the controller.
   */
  public void awaitOnlyIsrMember(String topic, int id) {
    EveryBroker.of(cluster.runningPorts().subList(0, 1))
        .awaitPartitions(
            topic,
            "only broker " + id + " in an ISR",
            all ->
                all.stream()
                    .anyMatch(
                        each -> each.leaderId() == id && each.isrNodes().equals(List.of(id))));
  }

  private void admin(Function<Admin, KafkaFuture<Void>> call) {
    try (Admin admin = cluster.admin()) {
      call.apply(admin).toCompletionStage().toCompletableFuture().join();
    }
  }
}
