package io.castellan.server.kafka.tier.orphans;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.TopicCalls;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What the brokers say about some topics. Every broker is asked, because one may lag behind. */
final class LiveTopics {
  private static final int METADATA_WITH_IDS = 10;

  private final Map<Integer, BlockingKafkaClient> brokers = new HashMap<>();
  private final Map<Uuid, Metadata.Response.Topic> topics = new HashMap<>();

  LiveTopics(
      Function<HostPort, BlockingKafkaClient> connect, List<HostPort> servers, Set<String> names)
      throws IOException, InterruptedException {
    Deque<Metadata.Response.Broker> pending =
        new ArrayDeque<>(bootstrap(connect, servers).brokers());
    while (!pending.isEmpty()) {
      Metadata.Response.Broker broker = pending.remove();
      if (!brokers.containsKey(broker.nodeId())) {
        BlockingKafkaClient client = connect.apply(new HostPort(broker.host(), broker.port()));
        brokers.put(broker.nodeId(), client);
        Metadata.Response response = describe(client, names);
        pending.addAll(response.brokers());
        for (Metadata.Response.Topic topic : response.topics()) {
          add(topic);
        }
        for (Metadata.Response.Topic topic : describe(client, null).topics()) {
          topics.putIfAbsent(topic.topicId(), topic);
        }
      }
    }
  }

  private static Metadata.Response bootstrap(
      Function<HostPort, BlockingKafkaClient> connect, List<HostPort> servers)
      throws IOException, InterruptedException {
    for (int i = 0; ; i++) {
      try (BlockingKafkaClient client = connect.apply(servers.get(i))) {
        return describe(client, Set.of());
      } catch (IOException e) {
        if (i == servers.size() - 1) {
          throw e;
        }
      }
    }
  }

  /** Null stands for all topics, but silently omits those that ACLs hide. */
  private static Metadata.Response describe(BlockingKafkaClient client, @Nullable Set<String> names)
      throws IOException, InterruptedException {
    return client.send(MetadataCalls.topics(names, false).since(METADATA_WITH_IDS));
  }

  private void add(Metadata.Response.Topic topic) throws IOException {
    ErrorCode error = ErrorCode.forCode(topic.errorCode());
    if (error == ErrorCode.NONE && !topic.topicId().isZero()) {
      topics.put(topic.topicId(), topic);
    } else if (error != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        && error != ErrorCode.INVALID_TOPIC_EXCEPTION) {
      throw new IOException("Cannot get the id of topic " + topic.name() + ": " + error);
    }
  }

  /** Returns the name of the topic with an id, or null. */
  @Nullable String name(Uuid id) {
    Metadata.Response.Topic topic = topics.get(id);
    return topic == null ? null : topic.name();
  }

  /** Returns the leader of each of a topic's partitions, or -1 for one that has none. */
  List<Integer> leaders(String name) {
    return topics.values().stream()
        .filter(topic -> name.equals(topic.name()))
        .limit(1)
        .flatMap(topic -> topic.partitions().stream())
        .sorted(Comparator.comparingInt(Metadata.Response.Partition::partitionIndex))
        .map(partition -> brokers.containsKey(partition.leaderId()) ? partition.leaderId() : -1)
        .toList();
  }

  /** Returns the offset for one of ListOffsets' special timestamps, or -1 if no leader tells it. */
  long offset(RemotePartition partition, long timestamp) throws IOException, InterruptedException {
    List<Integer> leaders = leaders(partition.topic());
    BlockingKafkaClient leader =
        partition.partition() < leaders.size()
            ? brokers.get(leaders.get(partition.partition()))
            : null;
    if (leader == null) {
      return -1;
    }
    var lookup = new TopicCalls.Lookup(partition.topic(), partition.partition(), timestamp);
    var found = leader.send(TopicCalls.listOffset(lookup));
    return found.error() == ErrorCode.NONE ? found.offset() : -1;
  }

  KafkaSender client(int brokerId) {
    return Objects.requireNonNull(brokers.get(brokerId)).async();
  }
}
