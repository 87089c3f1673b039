package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The log directories of brokers and the sizes of the replicas in them. It is empty for a user
 * without Describe permission on the cluster.
 *
 * @param byBroker the directories of each broker that responded
 */
public record LogDirUsage(Map<Integer, List<DescribeLogDirs.Response.Result>> byBroker) {

  /**
   * Sends DescribeLogDirs to the given brokers. A service without that API shows no sizes, which is
   * no failure.
   *
   * @param topics the topics whose replicas to list, or null for all
   * @param onFailure receives the message for each broker that did not respond
   */
  public static LogDirUsage fetch(
      KafkaClusterClient kafka,
      Collection<Integer> brokerIds,
      @Nullable Collection<Metadata.Response.Topic> topics,
      Consumer<String> onFailure) {
    var call =
        PartitionCalls.logDirs(
            topics == null ? null : topics.stream().flatMap(LogDirUsage::partitions).toList());
    Map<Integer, KafkaCall<?, List<DescribeLogDirs.Response.Result>>> calls = new TreeMap<>();
    brokerIds.forEach(id -> calls.put(id, call.map(DescribeLogDirs.Response::results)));
    return new LogDirUsage(kafka.sendWhereSupported(calls, onFailure));
  }

  private static Stream<PartitionId> partitions(Metadata.Response.Topic topic) {
    return topic.partitions().stream()
        .map(each -> new PartitionId(String.valueOf(topic.name()), each.partitionIndex()));
  }

  /** Returns the size of each partition's largest replica. */
  public Map<PartitionId, Long> partitionSizes() {
    Map<PartitionId, Long> sizes = new HashMap<>();
    for (List<DescribeLogDirs.Response.Result> directories : byBroker.values()) {
      for (DescribeLogDirs.Response.Result directory : directories) {
        for (DescribeLogDirs.Response.Topic topic : directory.topics()) {
          for (DescribeLogDirs.Response.Partition replica : topic.partitions()) {
            sizes.merge(
                new PartitionId(topic.name(), replica.partitionIndex()),
                replica.partitionSize(),
                Math::max);
          }
        }
      }
    }
    return sizes;
  }
}
