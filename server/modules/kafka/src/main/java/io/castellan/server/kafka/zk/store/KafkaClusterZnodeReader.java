package io.castellan.server.kafka.zk.store;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.StoredTopic;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the cluster state from ZooKeeper and sets the watches that report its changes. Owned by the
 * controller lane.
 *
 * <p>A znode deleted during the read is skipped. An unparsable znode is logged and skipped, so that
 * one bad znode cannot leave the cluster without a controller.
 *
 * <p>If the session expires while child names, brokers or topics are being read, the callback is
 * not called. A partial result would make the unread entries look deleted. The caller reads again
 * in the next session.
 */
public final class KafkaClusterZnodeReader {
  private static final Logger log = LoggerFactory.getLogger(KafkaClusterZnodeReader.class);

  private final RetryingZkClient znodes;

  public KafkaClusterZnodeReader(RetryingZkClient znodes) {
    this.znodes = znodes;
  }

  /**
   * Lists and watches a znode's children. A missing znode yields an empty set. On other errors the
   * callback is not called.
   */
  public void childNames(String path, Consumer<Set<String>> done) {
    znodes.children(
        path,
        true,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NO_NODE) {
            done.accept(namesOf(result));
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error("Failed to list ZooKeeper children path={} error={}", path, result.error());
          }
        });
  }

  /** Reads the live brokers and watches both the list and each registration. */
  public void brokers(Consumer<Map<Integer, BrokerImage>> done) {
    childNames(
        BrokerZnode.PARENT,
        names -> {
          Map<Integer, BrokerImage> brokers = new TreeMap<>();
          znodes.forEach(
              names,
              (name, next) ->
                  znodes.read(
                      BrokerZnode.PARENT + "/" + name,
                      true,
                      result -> {
                        if (result.error() == KeeperError.SESSION_EXPIRED) {
                          return;
                        }
                        BrokerImage broker = parseOrNull(result, node -> broker(name, node));
                        if (broker != null) {
                          brokers.put(broker.id(), broker);
                        }
                        next.run();
                      }),
              () -> done.accept(brokers));
        });
  }

  /**
   * Reads topics with their partition states and watches their assignments.
   *
   * @param visibleTopics the topics that this broker already knows; their partition states are
   *     prefetched in parallel with the assignments, which can be slow to read and parse
   */
  public void topics(
      Collection<String> names,
      Map<String, TopicImage> visibleTopics,
      Consumer<List<StoredTopic>> done) {
    Map<String, Map<Integer, StoredTopic.VersionedState>> prefetched = new HashMap<>();
    List<StateRead> expectedStates = new ArrayList<>();
    for (String name : names) {
      TopicImage topic = visibleTopics.get(name);
      if (topic != null) {
        Map<Integer, StoredTopic.VersionedState> states = new HashMap<>();
        topic
            .partitions()
            .forEach(partition ->
                expectedStates.add(new StateRead(name, partition.partition(), states)));
        prefetched.put(name, states);
      }
    }
    List<StoredTopic> topics = new ArrayList<>();
    RetryingZkClient.runConcurrently(
        List.of(next -> assignments(names, topics, next), next -> states(expectedStates, next)),
        () -> {
          for (StoredTopic topic : topics) {
            topic.states().putAll(prefetched.getOrDefault(topic.name(), Map.of()));
          }
          states(missingStates(topics), () -> done.accept(topics));
        });
  }

  /** Reads the highest controller epoch in any partition state, or 0 if there is none. */
  public void highestControllerEpoch(IntConsumer done) {
    childNames(
        TopicZnode.PARENT,
        names ->
            topics(
                names,
                Map.of(),
                topics ->
                    done.accept(
                        topics.stream()
                            .flatMap(topic -> topic.states().values().stream())
                            .mapToInt(found -> found.state().controllerEpoch())
                            .max()
                            .orElse(0))));
  }

  private static List<StateRead> missingStates(Collection<StoredTopic> topics) {
    List<StateRead> missing = new ArrayList<>();
    for (StoredTopic topic : topics) {
      for (int partition : topic.assignment().partitions().keySet()) {
        if (!topic.states().containsKey(partition)) {
          missing.add(new StateRead(topic.name(), partition, topic.states()));
        }
      }
    }
    return missing;
  }

  /**
   * Reads newly created topics. Partition states are read only for topics that already have a
   * {@code partitions} znode.
   */
  public void newTopics(Collection<String> names, Consumer<List<StoredTopic>> done) {
    Set<String> withPartitionsZnode = new HashSet<>();
    List<StoredTopic> topics = new ArrayList<>();
    RetryingZkClient.runConcurrently(
        List.of(
            next ->
                znodes.forEach(
                    names,
                    (name, nextTopic) ->
                        znodes.exists(
                            PartitionStateZnode.partitionsPath(name),
                            false,
                            exists -> {
                              if (exists.error() != KeeperError.NO_NODE) {
                                withPartitionsZnode.add(name);
                              }
                              nextTopic.run();
                            }),
                    next),
            next -> assignments(names, topics, next)),
        () ->
            states(
                missingStates(
                    topics.stream()
                        .filter(topic -> withPartitionsZnode.contains(topic.name()))
                        .toList()),
                () -> done.accept(topics)));
  }

  private void assignments(Collection<String> names, List<StoredTopic> topics, Runnable done) {
    znodes.forEach(
        names,
        (name, next) ->
            znodes.read(
                TopicZnode.path(name),
                true,
                result -> {
                  if (result.error() == KeeperError.SESSION_EXPIRED) {
                    return;
                  }
                  StoredTopic topic = parseOrNull(result, node -> assignment(name, node));
                  if (topic != null) {
                    topics.add(topic);
                  }
                  next.run();
                }),
        done);
  }

  /**
   * Reads and watches a topic's assignment. The callback receives null if the topic does not exist.
   */
  public void topic(String name, Consumer<@Nullable StoredTopic> done) {
    znodes.read(
        TopicZnode.path(name),
        true,
        result -> done.accept(parseOrNull(result, node -> assignment(name, node))));
  }

  private static StoredTopic assignment(String topic, GetData.Response node) {
    return new StoredTopic(
        topic, TopicZnode.decode(topic, node.data()), node.stat().version(), new HashMap<>());
  }

  /** Reads a partition's state. The callback receives null if there is none. */
  public void state(
      String topic, int partition, Consumer<StoredTopic.@Nullable VersionedState> done) {
    znodes.read(
        PartitionStateZnode.path(topic, partition),
        false,
        result -> done.accept(parseOrNull(result, node -> parseState(topic, partition, node))));
  }

  /**
   * Reads a partition's state znode. A missing znode and an unreadable znode are reported
   * differently, because the caller must not overwrite an unreadable one.
   *
   * @param done receives the state, or null if the znode does not exist
   * @param unreadable runs instead of {@code done} if the state cannot be read
   */
  public void stateIfReadable(
      TopicPartition partition,
      Consumer<StoredTopic.@Nullable VersionedState> done,
      Runnable unreadable) {
    String path = PartitionStateZnode.path(partition.topic(), partition.partition());
    znodes.read(
        path,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            done.accept(null);
            return;
          }
          StoredTopic.VersionedState state =
              parseOrNull(
                  result, node -> parseState(partition.topic(), partition.partition(), node));
          if (state != null) {
            done.accept(state);
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            unreadable.run();
          }
        });
  }

  private static StoredTopic.VersionedState parseState(
      String topic, int partition, GetData.Response node) {
    return new StoredTopic.VersionedState(
        PartitionStateZnode.decode(topic, partition, node.data()), node.stat().version());
  }

  /**
   * Reads the config from each of the named child znodes under a parent such as {@code
   * /config/topics}. Unreadable configs are skipped.
   */
  public void configs(
      String parent,
      Collection<String> names,
      BiConsumer<String, Map<String, String>> action,
      Runnable done) {
    configs(parent, names, action, name -> {}, done);
  }

  /** Also names the configs that exist, but are damaged or protected by an ACL. */
  public void configs(
      String parent,
      Collection<String> names,
      BiConsumer<String, Map<String, String>> action,
      Consumer<String> onUnreadable,
      Runnable done) {
    znodes.readAll(
        names,
        name -> parent + "/" + name,
        (name, result) -> {
          Map<String, String> config =
              parseOrNull(
                  result, node -> EntityConfigZnode.decode(parent + "/" + name, node.data()));
          if (config != null) {
            action.accept(name, config);
          } else if (result.isOk() || result.error() == KeeperError.NO_AUTH) {
            onUnreadable.accept(name);
          }
        },
        done);
  }

  /** Reads the configs of the given topics. */
  public void topicConfigs(Collection<String> topics, Consumer<ClusterMetadataDelta> done) {
    ClusterMetadataDelta found = new ClusterMetadataDelta();
    configs(EntityConfigZnode.TOPICS, topics, found::putTopicConfig, () -> done.accept(found));
  }

  /** Reads the configs of all users. */
  public void users(Consumer<ClusterMetadataDelta> done) {
    ClusterMetadataDelta found = new ClusterMetadataDelta();
    znodes.children(
        EntityConfigZnode.USERS,
        false,
        result ->
            configs(
                EntityConfigZnode.USERS,
                namesOf(result),
                (name, config) -> found.putConfig(ConfigPaths.parse("users/" + name), config),
                () -> done.accept(found)));
  }

  /**
   * Reads the config of one entity, such as a topic or user. If the znode does not exist, the
   * callback receives an empty config. If the znode cannot be read or parsed, the callback is not
   * called, so the entity keeps its current config.
   */
  public void configIfReadable(String path, Consumer<Map<String, String>> done) {
    znodes.read(
        path,
        false,
        result -> {
          Map<String, String> config =
              result.error() == KeeperError.NO_NODE
                  ? Map.of()
                  : parseOrNull(result, node -> EntityConfigZnode.decode(path, node.data()));
          if (config != null) {
            done.accept(config);
          }
        });
  }

  /** A pending read of one partition's state znode, and the map in which to store the result. */
  private record StateRead(
      String topic, int partition, Map<Integer, StoredTopic.VersionedState> states) {
    String path() {
      return PartitionStateZnode.path(topic, partition);
    }
  }

  private void states(List<StateRead> reads, Runnable done) {
    // Thousands of partition state znodes have identical contents, so parse each distinct content
    // only once.
    Map<String, PartitionState> parsedStates = new HashMap<>();
    Set<StateRead> expiredReads = new HashSet<>();
    znodes.readAll(
        reads,
        StateRead::path,
        (read, result) -> {
          StoredTopic.VersionedState state =
              parseOrNull(
                  result,
                  node ->
                      new StoredTopic.VersionedState(
                          parsedStates.computeIfAbsent(
                              text(node.data()),
                              text ->
                                  PartitionStateZnode.decode(
                                      read.topic, read.partition, node.data())),
                          node.stat().version()));
          if (state != null) {
            read.states.put(read.partition, state);
          } else if (result.error() == KeeperError.SESSION_EXPIRED) {
            expiredReads.add(read);
          }
        },
        () -> {
          if (expiredReads.isEmpty()) {
            done.run();
          }
        });
  }

  private static String text(byte @Nullable [] data) {
    return data == null ? "" : new String(data, StandardCharsets.ISO_8859_1);
  }

  private static BrokerImage broker(String name, GetData.Response node) {
    int id = BrokerZnode.parseId(name);
    BrokerZnode znode = BrokerZnode.decode(id, node.data());
    return new BrokerImage(
        id,
        node.stat().czxid(),
        znode.endpoints(),
        znode.rack(),
        znode.possibleDataLoss(),
        znode.minIsr());
  }

  private static Set<String> namesOf(ZkOperationResult<GetChildren.Response> result) {
    // Set.copyOf probes linearly, which is slow for many names that differ only in a number.
    return result.isOk() ? new HashSet<>(result.get().children()) : Set.of();
  }

  /** Returns the parsed znode data, or null if the znode is missing or cannot be read or parsed. */
  public static <T> @Nullable T parseOrNull(
      ZkOperationResult<GetData.Response> result, Function<GetData.Response, T> parser) {
    if (!result.isOk()) {
      if (result.error() != KeeperError.NO_NODE && result.error() != KeeperError.SESSION_EXPIRED) {
        log.error(
            "Failed to read a cluster metadata znode from ZooKeeper; treating it as missing. Check"
                + " ZooKeeper and the znodes' ACLs error={}",
            result.error());
      }
      return null;
    }
    try {
      return parser.apply(result.get());
    } catch (MalformedKafkaZnodeException e) {
      log.error("Skipping a znode that cannot be parsed: {}", e.getMessage());
      return null;
    }
  }
}
