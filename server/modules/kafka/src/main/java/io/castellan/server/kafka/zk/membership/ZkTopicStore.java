package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.controller.core.StoredTopic;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafka.zk.controller.ControllerStateMachineRunner;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.kafka.zk.store.ZkToKafkaErrorMapper;
import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes topic admin requests to ZooKeeper, where the controller picks them up. Thread-safe;
 * callbacks run on the controller lane.
 *
 * <p>These writes are not fenced, because any broker or tool may make them.
 */
public final class ZkTopicStore implements TopicStore {
  private static final Logger log = LoggerFactory.getLogger(ZkTopicStore.class);

  /** How long room stays reserved for partitions that do not appear in the metadata. */
  private static final int RESERVATION_MS = 60_000;

  private final MetadataCache metadataCache;
  private final Scope state;
  private final Supplier<@Nullable ControllerStateMachineRunner> activeController;
  private final RetryingZkClient znodes;
  private final Lane lane;
  private final KafkaZnodeSchemaVersions format;

  ZkTopicStore(
      MetadataCache metadataCache,
      Supplier<@Nullable ControllerStateMachineRunner> activeController,
      RetryingZkClient znodes,
      Lane lane,
      Scope state,
      KafkaZnodeSchemaVersions format) {
    this.state = state;
    this.metadataCache = metadataCache;
    this.activeController = activeController;
    this.znodes = znodes;
    this.lane = lane;
    this.format = format;
  }

  @Override
  public boolean assignsTopicIds() {
    return format.topicIds();
  }

  @Override
  public CompletableFuture<Map<TopicPartition, AssignedReplica>> assignedTo(int brokerId) {
    CompletableFuture<Map<TopicPartition, AssignedReplica>> found = new CompletableFuture<>();
    listTopics(topics -> readReplicas(brokerId, topics, found), found::completeExceptionally);
    return found;
  }

  @Override
  public CompletableFuture<Boolean> hasTopics() {
    CompletableFuture<Boolean> found = new CompletableFuture<>();
    listTopics(topics -> found.complete(!topics.isEmpty()), found::completeExceptionally);
    return found;
  }

  private void listTopics(
      Consumer<List<String>> onListed, Consumer<BrokerClusterJoinException> onFailure) {
    lane.execute(() ->
        znodes.children(
            TopicZnode.PARENT,
            false,
            topics -> {
              if (topics.isOk()) {
                onListed.accept(topics.get().children());
              } else {
                onFailure.accept(
                    new BrokerClusterJoinException(
                        "Cannot list topics in ZooKeeper (" + topics.error() + ")"));
              }
            }));
  }

  private static void addReplicas(
      int brokerId,
      StoredTopic topic,
      Map<Integer, BrokerImage> brokers,
      Map<TopicPartition, AssignedReplica> assigned) {
    Uuid topicId = Objects.requireNonNullElse(topic.assignment().topicId(), Uuid.ZERO);
    for (var entry : topic.assignment().partitions().entrySet()) {
      StoredTopic.VersionedState stored = topic.states().get(entry.getKey());
      List<Integer> replicas = entry.getValue().replicas();
      if (stored != null && replicas.contains(brokerId)) {
        var state = stored.state();
        assigned.put(
            new TopicPartition(topic.name(), entry.getKey()),
            new AssignedReplica(
                topicId,
                replicas.size(),
                state.leader() == brokerId,
                state.isr().contains(brokerId) || state.eligible().contains(brokerId),
                state.isr().equals(List.of(brokerId)) && state.eligible().isEmpty(),
                Stream.concat(state.isr().stream(), state.eligible().stream())
                    .filter(id -> id != brokerId)
                    .map(brokers::get)
                    .filter(peer -> peer != null && !peer.possibleDataLoss())
                    .toList()));
      }
    }
  }

  private void readReplicas(
      int brokerId,
      List<String> names,
      CompletableFuture<Map<TopicPartition, AssignedReplica>> found) {
    failOnExpiry(znodes.sessionId(), found);
    KafkaClusterZnodeReader reader = new KafkaClusterZnodeReader(znodes);
    reader.brokers(brokers ->
        reader.topics(
            names,
            Map.of(),
            topics -> {
              Map<TopicPartition, AssignedReplica> assigned = new HashMap<>();
              topics.forEach(topic -> addReplicas(brokerId, topic, brokers, assigned));
              found.complete(assigned);
            }));
  }

  /** The reader gives no partial result, and so none at all if its session expires. */
  private void failOnExpiry(long sessionId, CompletableFuture<?> read) {
    if (znodes.sessionId() != sessionId) {
      read.completeExceptionally(
          new BrokerClusterJoinException(
              "The ZooKeeper session expired while the topics were read"));
    } else if (!read.isDone()) {
      lane.schedule(1000, () -> failOnExpiry(sessionId, read));
    }
  }

  /**
   * Writes the config znode first, because the topic exists as soon as its replica assignment is
   * written.
   */
  @Override
  public void createTopic(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    lane.execute(() ->
        withRoom(
            topic,
            true,
            replicas,
            config,
            done,
            reserved -> createRegardless(topic, replicas, config, reserved)));
  }

  @Override
  public boolean hasRoom(String topic, SortedMap<Integer, List<Integer>> replicas) {
    return state
        .budget()
        .admitsNew(StateKind.TOPICS, MetadataSize.ofPartitions(topic, true, replicas.values()));
  }

  /**
   * Runs a write if there is room, and reserves that room until the metadata has the partitions.
   */
  private void withRoom(
      String topic,
      boolean isNew,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done,
      Consumer<Consumer<ErrorCode>> write) {
    long topicBytes = MetadataSize.ofPartitions(topic, isNew, replicas.values());
    long configBytes = MetadataSize.ofConfig(topic, config);
    Account topics = state.open(StateKind.TOPICS);
    Account configs = state.open(StateKind.ACLS);
    if (!topics.admitsNew(topicBytes) || !configs.admitsNew(configBytes)) {
      done.accept(ErrorCode.POLICY_VIOLATION);
      return;
    }
    topics.add(topicBytes);
    configs.add(configBytes);
    Runnable release =
        () -> {
          topics.close();
          configs.close();
        };
    int last = replicas.lastKey();
    write.accept(error -> {
      if (error == ErrorCode.NONE) {
        metadataCache.awaitImage(
            image -> image.partition(topic, last) != null,
            RESERVATION_MS,
            image -> release.run(),
            release);
      } else {
        release.run();
      }
      done.accept(error);
    });
  }

  @Override
  public void createRegardless(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    SortedMap<Integer, ReplicaAssignment> partitions = new TreeMap<>();
    replicas.forEach((n, ids) -> partitions.put(n, ReplicaAssignment.of(ids)));
    TopicAssignment znode =
        new TopicAssignment(partitions, format.topicIds() ? UuidGenerator.next() : null);
    lane.execute(() -> {
      if (isMarkedForDeletion(topic)) {
        done.accept(ErrorCode.TOPIC_ALREADY_EXISTS);
      } else {
        createAtomically(topic, znode, config, error -> onCreateResult(topic, error, done));
      }
    });
  }

  private void onCreateResult(String topic, ErrorCode error, Consumer<ErrorCode> done) {
    ControllerStateMachineRunner driver = activeController.get();
    if (error == ErrorCode.NONE && driver != null) {
      driver.onTopicCreated(topic);
    }
    done.accept(error);
  }

  /**
   * Creates the topic's config znode and the topic znode in one ZooKeeper multi, which succeeds in
   * the common case that neither exists.
   */
  private void createAtomically(
      String topic, TopicAssignment znode, Map<String, String> config, Consumer<ErrorCode> done) {
    byte[] configData = EntityConfigZnode.encode(config);
    znodes.multi(
        List.of(
            znodes.createOp(EntityConfigZnode.topicPath(topic), configData, CreateMode.PERSISTENT),
            znodes.createOp(
                TopicZnode.path(topic), TopicZnode.encode(znode), CreateMode.PERSISTENT)),
        created -> {
          if (created.error() == KeeperError.NODE_EXISTS) {
            createIfTopicAbsent(topic, znode, configData, done);
          } else {
            done.accept(ZkToKafkaErrorMapper.toErrorCode(created.error()));
          }
        });
  }

  /**
   * Creates the topic only after checking that its znode does not exist, so that the config of an
   * existing topic is not overwritten.
   */
  private void createIfTopicAbsent(
      String topic, TopicAssignment znode, byte[] configData, Consumer<ErrorCode> done) {
    znodes.exists(
        TopicZnode.path(topic),
        false,
        exists -> {
          if (exists.isOk()) {
            resolveConflict(topic, znode, done);
          } else if (exists.error() == KeeperError.NO_NODE) {
            createOverwritingConfig(topic, znode, configData, done);
          } else {
            done.accept(ZkToKafkaErrorMapper.toErrorCode(exists.error()));
          }
        });
  }

  /**
   * Creates a topic whose config znode already exists, and overwrites that znode. It may be left
   * from a deleted topic or have been written in advance.
   */
  private void createOverwritingConfig(
      String topic, TopicAssignment znode, byte[] configData, Consumer<ErrorCode> done) {
    znodes.put(
        EntityConfigZnode.topicPath(topic),
        configData,
        error -> {
          if (error != KeeperError.OK) {
            done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
            return;
          }
          znodes.create(
              TopicZnode.path(topic),
              TopicZnode.encode(znode),
              CreateMode.PERSISTENT,
              created -> {
                if (created.error() == KeeperError.NODE_EXISTS) {
                  resolveConflict(topic, znode, done);
                } else {
                  done.accept(ZkToKafkaErrorMapper.toErrorCode(created.error()));
                }
              });
        });
  }

  private static boolean hasSameTopicId(
      String topic, TopicAssignment znode, byte @Nullable [] found) {
    return znode.topicId() != null && znode.topicId().equals(storedId(topic, found));
  }

  private static @Nullable Uuid storedId(String topic, byte @Nullable [] data) {
    try {
      return TopicZnode.decode(topic, data).topicId();
    } catch (MalformedKafkaZnodeException unparsable) {
      return null;
    }
  }

  /**
   * Handles a topic znode that already exists. If it has the topic ID of this request, the creation
   * counts as successful: an earlier attempt wrote the znode, but ZooKeeper's response was lost.
   */
  private void resolveConflict(String topic, TopicAssignment znode, Consumer<ErrorCode> done) {
    znodes.read(
        TopicZnode.path(topic),
        false,
        read -> {
          boolean createdByThisRequest =
              read.isOk() && hasSameTopicId(topic, znode, read.get().data());
          done.accept(createdByThisRequest ? ErrorCode.NONE : ErrorCode.TOPIC_ALREADY_EXISTS);
        });
  }

  @Override
  public boolean isMarkedForDeletion(String topic) {
    ControllerStateMachineRunner driver = activeController.get();
    return driver != null && driver.controller().isMarkedForDeletion(topic);
  }

  @Override
  public boolean isDeletionBlocked(String topic) {
    ControllerStateMachineRunner driver = activeController.get();
    return driver != null && driver.controller().isDeletionBlocked(topic);
  }

  @Override
  public void requestDeletion(String topic, Uuid id, Consumer<ErrorCode> done) {
    lane.execute(() -> znodes.sync(() -> markIfCurrent(topic, id, done)));
  }

  /** The marker holds only a name, so the check of the id is not atomic with it. */
  private void markIfCurrent(String topic, Uuid id, Consumer<ErrorCode> done) {
    znodes.read(
        TopicZnode.path(topic),
        false,
        read -> {
          if (!read.isOk()) {
            done.accept(
                read.error() == KeeperError.NO_NODE
                    ? ErrorCode.NONE
                    : ZkToKafkaErrorMapper.toErrorCode(read.error()));
            return;
          }
          Uuid stored = storedId(topic, read.get().data());
          if (stored == null || id.isZero() || stored.equals(id)) {
            markForDeletion(topic, CreateMode.PERSISTENT, done);
          } else {
            done.accept(ErrorCode.NONE);
          }
        });
  }

  private void markForDeletion(String topic, CreateMode mode, Consumer<ErrorCode> done) {
    znodes.create(
        TopicDeletionMarkerZnode.path(topic),
        null,
        mode,
        result -> {
          if (result.error() == KeeperError.QUOTA_EXCEEDED && mode == CreateMode.PERSISTENT) {
            // Deleting topics is how a full ZooKeeper gets room, and ephemeral znodes have their
            // own. If the session ends before the deletion does, it has to be requested again.
            markForDeletion(topic, CreateMode.EPHEMERAL, done);
          } else {
            done.accept(
                result.isOk() || result.error() == KeeperError.NODE_EXISTS
                    ? ErrorCode.NONE
                    : ZkToKafkaErrorMapper.toErrorCode(result.error()));
          }
        });
  }

  @Override
  public void loadConfigs(Collection<String> topics, Runnable onLoaded) {
    Runnable read =
        () ->
            new KafkaClusterZnodeReader(znodes)
                .topicConfigs(
                    topics,
                    configs -> metadataCache.applyMetadataUpdate(image -> configs, onLoaded));
    // The controller may have found the topic on a ZooKeeper server that is ahead of this broker's.
    lane.execute(topics.isEmpty() ? read : () -> znodes.sync(read));
  }

  @Override
  public void addPartitions(
      String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done) {
    lane.execute(() ->
        withRoom(
            topic,
            false,
            added,
            Map.of(),
            done,
            reserved -> addPartitionsOnLane(topic, added, reserved)));
  }

  private void addPartitionsOnLane(
      String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done) {
    znodes.read(
        TopicZnode.path(topic),
        false,
        read -> {
          if (!read.isOk()) {
            done.accept(
                read.error() == KeeperError.NO_NODE
                    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                    : ZkToKafkaErrorMapper.toErrorCode(read.error()));
            return;
          }
          TopicAssignment before;
          try {
            before = TopicZnode.decode(topic, read.get().data());
          } catch (MalformedKafkaZnodeException e) {
            log.error(
                "Cannot add partitions because the topic's znode cannot be parsed: {}",
                e.getMessage());
            done.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
            return;
          }
          SortedMap<Integer, ReplicaAssignment> partitions = new TreeMap<>(before.partitions());
          for (var assignment : before.partitions().values()) {
            if (assignment.isBeingReassigned()) {
              done.accept(ErrorCode.REASSIGNMENT_IN_PROGRESS);
              return;
            }
          }
          for (var partition : added.entrySet()) {
            var assignment = ReplicaAssignment.of(partition.getValue());
            if (partitions.putIfAbsent(partition.getKey(), assignment) != null) {
              done.accept(ErrorCode.INVALID_PARTITIONS);
              return;
            }
          }
          znodes.write(
              TopicZnode.path(topic),
              TopicZnode.encode(new TopicAssignment(partitions, before.topicId())),
              read.get().stat().version(),
              written -> {
                if (written.error() == KeeperError.BAD_VERSION) {
                  addPartitionsOnLane(topic, added, done);
                } else {
                  done.accept(ZkToKafkaErrorMapper.toErrorCode(written.error()));
                }
              });
        });
  }
}
