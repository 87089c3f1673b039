package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.znodes.ConfigZnode;
import io.castellan.server.kafka.znodes.DeleteTopicZnode;
import io.castellan.server.kafka.znodes.TopicZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes topic admin requests to ZooKeeper, where the controller picks them up. Thread-safe;
 * callbacks run on the controller lane.
 *
 * <p>These writes are not fenced, because any broker or tool may make them.
 */
public final class TopicAdmin {
  private static final Logger log = LoggerFactory.getLogger(TopicAdmin.class);

  private final MetadataCache metadataCache;
  private final Supplier<@Nullable ControllerDriver> activeController;
  private final Znodes znodes;
  private final Executor lane;
  private final ZnodeFormat format;

  TopicAdmin(
      MetadataCache metadataCache,
      Supplier<@Nullable ControllerDriver> activeController,
      Znodes znodes,
      Executor lane,
      ZnodeFormat format) {
    this.metadataCache = metadataCache;
    this.activeController = activeController;
    this.znodes = znodes;
    this.lane = lane;
    this.format = format;
  }

  /** Reads from ZooKeeper the partitions that have a replica on the broker. */
  public CompletableFuture<Set<TopicPartition>> assignedTo(int brokerId) {
    CompletableFuture<Set<TopicPartition>> found = new CompletableFuture<>();
    names(topics -> assignedTo(brokerId, topics, found::complete), found::completeExceptionally);
    return found;
  }

  /** Reads from ZooKeeper whether any topic exists. */
  public CompletableFuture<Boolean> hasTopics() {
    CompletableFuture<Boolean> found = new CompletableFuture<>();
    names(topics -> found.complete(!topics.isEmpty()), found::completeExceptionally);
    return found;
  }

  private void names(Consumer<List<String>> found, Consumer<MembershipException> failed) {
    lane.execute(
        () ->
            znodes.children(
                TopicZnode.PARENT,
                false,
                topics -> {
                  if (topics.isOk()) {
                    found.accept(topics.get().children());
                  } else {
                    failed.accept(
                        new MembershipException(
                            "Cannot list topics in ZooKeeper (" + topics.error() + ")"));
                  }
                }));
  }

  private void assignedTo(
      int brokerId, List<String> topics, Consumer<Set<TopicPartition>> whenDone) {
    ClusterReader reader = new ClusterReader(znodes);
    Set<TopicPartition> assigned = new TreeSet<>();
    znodes.forEach(
        topics,
        (name, next) ->
            reader.topic(
                name,
                topic -> {
                  if (topic != null) {
                    topic
                        .znode()
                        .partitions()
                        .forEach(
                            (number, assignment) -> {
                              if (assignment.replicas().contains(brokerId)) {
                                assigned.add(new TopicPartition(name, number));
                              }
                            });
                  }
                  next.run();
                }),
        () -> whenDone.accept(assigned));
  }

  /**
   * Creates a topic. Its config is written before its assignment, which is what makes the topic
   * exist.
   *
   * @param replicas the replica assignment by partition
   * @param done receives {@code NONE}, {@code TOPIC_ALREADY_EXISTS} or the error of a failed write
   */
  public void createTopic(
      String topic,
      SortedMap<Integer, List<Integer>> replicas,
      Map<String, String> config,
      Consumer<ErrorCode> done) {
    SortedMap<Integer, TopicZnode.Assignment> partitions = new TreeMap<>();
    replicas.forEach((n, ids) -> partitions.put(n, TopicZnode.Assignment.of(ids)));
    TopicZnode znode = new TopicZnode(partitions, format.topicIds() ? Uuids.next() : null);
    lane.execute(
        () -> {
          if (isToBeDeleted(topic)) {
            done.accept(ErrorCode.TOPIC_ALREADY_EXISTS);
          } else {
            createTogether(topic, znode, config, done);
          }
        });
  }

  /** Creates the config and the topic in one multi, for the common case that neither exists. */
  private void createTogether(
      String topic, TopicZnode znode, Map<String, String> config, Consumer<ErrorCode> done) {
    byte[] settings = ConfigZnode.write(config);
    znodes.multi(
        List.of(
            znodes.creation(ConfigZnode.topicPath(topic), settings, CreateMode.PERSISTENT),
            znodes.creation(TopicZnode.path(topic), znode.write(), CreateMode.PERSISTENT)),
        created -> {
          if (created.error() == KeeperError.NODE_EXISTS) {
            createApart(topic, znode, settings, done);
          } else {
            done.accept(Unwritten.error(created.error()));
          }
        });
  }

  /** Checks for the topic first, because an existing topic's config must not be overwritten. */
  private void createApart(
      String topic, TopicZnode znode, byte[] settings, Consumer<ErrorCode> done) {
    znodes.exists(
        TopicZnode.path(topic),
        false,
        there -> {
          if (there.isOk()) {
            findOwn(topic, znode, done);
          } else if (there.error() == KeeperError.NO_NODE) {
            createOver(topic, znode, settings, done);
          } else {
            done.accept(Unwritten.error(there.error()));
          }
        });
  }

  /** Creates a topic whose config znode was left by an earlier topic or prepared in advance. */
  private void createOver(
      String topic, TopicZnode znode, byte[] settings, Consumer<ErrorCode> done) {
    znodes.put(
        ConfigZnode.topicPath(topic),
        settings,
        written -> {
          if (written != KeeperError.OK) {
            done.accept(Unwritten.error(written));
            return;
          }
          znodes.create(
              TopicZnode.path(topic),
              znode.write(),
              CreateMode.PERSISTENT,
              created -> {
                if (created.error() == KeeperError.NODE_EXISTS) {
                  findOwn(topic, znode, done);
                } else {
                  done.accept(Unwritten.error(created.error()));
                }
              });
        });
  }

  private static boolean isOwn(String topic, TopicZnode znode, byte @Nullable [] found) {
    try {
      return znode.topicId() != null
          && znode.topicId().equals(TopicZnode.read(topic, found).topicId());
    } catch (ZnodeFormatException somethingElse) {
      return false;
    }
  }

  /**
   * Checks whether the existing topic was created by this same request, retried after its response
   * was lost.
   */
  private void findOwn(String topic, TopicZnode znode, Consumer<ErrorCode> done) {
    znodes.read(
        TopicZnode.path(topic),
        false,
        read -> {
          boolean ours = read.isOk() && isOwn(topic, znode, read.get().data());
          done.accept(ours ? ErrorCode.NONE : ErrorCode.TOPIC_ALREADY_EXISTS);
        });
  }

  /**
   * Returns whether the topic is being deleted, so that it may be hidden while its name is still
   * taken. Must be called on the controller lane, for example in a condition of {@link
   * ClusterMember#await}.
   */
  public boolean isToBeDeleted(String topic) {
    ControllerDriver elected = activeController.get();
    return elected != null && elected.controller().isToBeDeleted(topic);
  }

  /**
   * Returns whether the topic's deletion is waiting for an offline broker or log directory. Must be
   * called on the controller lane.
   */
  public boolean isDeletionHeldUp(String topic) {
    ControllerDriver elected = activeController.get();
    return elected != null && elected.controller().isDeletionHeldUp(topic);
  }

  /**
   * Marks a topic for deletion. Idempotent.
   *
   * @param done receives {@code NONE} or the error of a failed write
   */
  public void requestDeletion(String topic, Consumer<ErrorCode> done) {
    lane.execute(
        () ->
            znodes.create(
                DeleteTopicZnode.path(topic),
                null,
                CreateMode.PERSISTENT,
                result ->
                    done.accept(
                        result.isOk() || result.error() == KeeperError.NODE_EXISTS
                            ? ErrorCode.NONE
                            : Unwritten.error(result.error()))));
  }

  /**
   * Loads the configs of these topics into the image.
   *
   * @param onLoaded runs on the controller lane afterwards
   */
  public void learnConfigs(Collection<String> topics, Runnable then) {
    lane.execute(
        () ->
            new ClusterReader(znodes)
                .topicConfigs(topics, configs -> metadataCache.onNews(image -> configs, then)));
  }

  /**
   * Adds partitions to a topic.
   *
   * @param added the replicas of each new partition
   * @param done receives {@code NONE}, {@code UNKNOWN_TOPIC_OR_PARTITION}, {@code
   *     REASSIGNMENT_IN_PROGRESS}, {@code INVALID_PARTITIONS} if one of the partitions already
   *     exists, {@code REQUEST_TIMED_OUT}, or {@code UNKNOWN_SERVER_ERROR} if the topic's znode
   *     cannot be parsed
   */
  public void addPartitions(
      String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done) {
    lane.execute(() -> addPartitionsOnLane(topic, added, done));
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
                    : Unwritten.error(read.error()));
            return;
          }
          TopicZnode before;
          try {
            before = TopicZnode.read(topic, read.get().data());
          } catch (ZnodeFormatException e) {
            log.error(
                "Cannot add partitions because the topic's znode cannot be parsed: {}",
                e.getMessage());
            done.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
            return;
          }
          SortedMap<Integer, TopicZnode.Assignment> partitions = new TreeMap<>(before.partitions());
          for (var assignment : before.partitions().values()) {
            if (assignment.isBeingReassigned()) {
              done.accept(ErrorCode.REASSIGNMENT_IN_PROGRESS);
              return;
            }
          }
          for (var partition : added.entrySet()) {
            var assignment = TopicZnode.Assignment.of(partition.getValue());
            if (partitions.putIfAbsent(partition.getKey(), assignment) != null) {
              done.accept(ErrorCode.INVALID_PARTITIONS);
              return;
            }
          }
          znodes.write(
              TopicZnode.path(topic),
              new TopicZnode(partitions, before.topicId()).write(),
              read.get().stat().version(),
              written -> {
                if (written.error() == KeeperError.BAD_VERSION) {
                  addPartitionsOnLane(topic, added, done);
                } else {
                  done.accept(Unwritten.error(written.error()));
                }
              });
        });
  }
}
