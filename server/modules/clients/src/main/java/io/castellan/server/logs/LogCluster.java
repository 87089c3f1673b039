package io.castellan.server.logs;

import io.castellan.server.kafkaclient.KafkaSender;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The Kafka cluster, as the broker in this process sees it and with that broker's authority.
 * Thread-safe, and no method blocks.
 */
public interface LogCluster {
  /** The prefix of the {@linkplain #isPrivate private} topics. */
  String PRIVATE_PREFIX = "__amqp_";

  /** Other names with the prefix are ordinary topics, which a user may have created earlier. */
  Set<String> PRIVATE_TOPICS = Set.of("__amqp_definitions", "__amqp_classic", "__amqp_quorum");

  /** A broker gives up its replicas of the private topics only while this many others have some. */
  int MIN_PRIVATE_HOSTS = 3;

  /** The largest batch of a {@link RecordLog}: a message of 512 MiB and what surrounds it. */
  int MAX_BATCH_BYTES = 520 << 20;

  /** Returns whether a topic belongs to the AMQP server, so that Kafka's clients cannot use it. */
  static boolean isPrivate(String topic) {
    return topic.startsWith(PRIVATE_PREFIX) && PRIVATE_TOPICS.contains(topic);
  }

  /** Returns whether a topic is private and not compacted, so that a missing offset is damage. */
  static boolean isDense(String topic) {
    return isPrivate(topic) && !topic.equals("__amqp_definitions");
  }

  /**
   * Where a partition is.
   *
   * @param leader a broker id, or -1
   */
  record Placement(int leader, int leaderEpoch, List<Integer> replicas, List<Integer> isr) {}

  /** What the controller has recorded of a broker. */
  enum BrokerStatus {
    LIVE,
    DOWN,
    /** Unregistered by an operator. In ZooKeeper mode such a broker is merely down. */
    REMOVED
  }

  /**
   * A broker's registration.
   *
   * @param rack empty if it has none, or is down in ZooKeeper mode
   * @param cordoned whether it refuses new replicas (KIP-1066), or {@code castellan drain} has
   *     emptied it
   */
  record Registration(BrokerStatus status, String rack, boolean cordoned) {}

  /** What a user may do with a topic. */
  enum Access {
    CREATE,
    DELETE,
    READ,
    WRITE
  }

  int brokerId();

  Set<Integer> liveBrokers();

  Registration registration(int brokerId);

  /** Returns whether {@code castellan drain} or another balancing run is unfinished. */
  boolean isBalancing();

  /** Returns whether this broker's own config has {@code castellan.balance.v1.emptied}. */
  boolean isEmptied();

  /** Sets or deletes that key. */
  CompletableFuture<Void> setEmptied(boolean emptied);

  /** Returns false under {@code rabbitmq-server}, whose broker no Kafka client can reach. */
  boolean hasKafkaPort();

  /** Returns after how long its clients give a request up. */
  int requestTimeoutMs();

  /**
   * Returns the topics of which each broker has a replica, without some. It visits every partition.
   */
  Map<Integer, Set<String>> topicsByBroker(Set<String> except);

  /** Returns a topic's own {@code min.insync.replicas}, or 1. */
  int minInSync(String topic);

  /** Returns this broker's usable log directories. */
  List<Path> directories();

  /** Returns a topic's partitions in order, or none if there is no such topic. */
  List<Placement> partitions(String topic);

  /** Returns a topic's id, which a later topic of that name lacks, or "" if there is no topic. */
  String topicId(String topic);

  /** Returns this broker's {@code socket.request.max.bytes}. */
  int maxRequestBytes();

  /** Returns this broker's {@code delete.topic.enable}. */
  boolean deletesTopics();

  /** Calls a listener, on any thread, after the metadata or a local replica's role has changed. */
  void onChange(Runnable listener);

  /** Returns a partition's local replica, which need not exist yet. */
  RecordLog log(String topic, int partition);

  ElectableLog electable(String topic, int partition);

  /**
   * Creates a topic, and completes with false if it exists already. Like the other changes, it
   * fails with a message that names the cause, and is not retried.
   */
  CompletableFuture<Boolean> createTopic(
      String topic, List<List<Integer>> replicas, Map<String, String> config);

  /** Creates a topic whose replicas are placed as those of a client's topic are. */
  CompletableFuture<Boolean> createTopic(
      String topic, int partitions, int replicationFactor, Map<String, String> config);

  /** Deletes a topic if it exists with this {@link #topicId}. */
  CompletableFuture<Void> deleteTopic(String topic, String topicId);

  /** Sets keys of a topic's config, and leaves the others. An empty value removes its key. */
  CompletableFuture<Void> configure(String topic, Map<String, String> config);

  /** Starts to move partitions, by their index, to new lists of replicas. */
  CompletableFuture<Void> reassign(String topic, Map<Integer, List<Integer>> replicas);

  /** Makes the first replica of each of these partitions its leader, if it is in sync. */
  CompletableFuture<Void> electPreferred(String topic, List<Integer> partitions);

  boolean hasAuthorizer();

  /** Returns whether Kafka's ACLs allow {@code User:user} this. True without an authorizer. */
  boolean isAuthorized(String user, InetAddress client, Access access, String topic);

  /** Returns a new client of a broker's inter-broker listener. The broker may be this one. */
  KafkaSender client(int brokerId);

  /** Like {@link #client(int)}, but a larger response fails its call before it takes any memory. */
  KafkaSender boundedClient(int brokerId, int maxResponseBytes);

  /** Returns a new client with a client id of its own, for quotas and request logs. */
  KafkaSender client(int brokerId, String clientId);

  /**
   * Opens a byte stream to the server beside another broker, over the inter-broker listener and
   * with its security. It fails if that broker has no such server.
   *
   * @param initializer adds handlers to the pipeline, on the channel's event loop and before any
   *     byte of the stream arrives
   */
  CompletableFuture<Channel> connectPeer(int brokerId, Consumer<Channel> initializer);

  /** Accepts the streams of {@link #connectPeer} from now on, with the same kind of initializer. */
  void acceptPeers(Consumer<Channel> initializer);
}
