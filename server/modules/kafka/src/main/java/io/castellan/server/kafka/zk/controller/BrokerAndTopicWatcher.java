package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.StoredTopic;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.zk.protocol.EventType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rereads brokers and topics when their watches fire and passes the changes to the controller.
 * Owned by the controller lane.
 */
final class BrokerAndTopicWatcher {
  private static final Logger log = LoggerFactory.getLogger(BrokerAndTopicWatcher.class);

  private final ControllerStateMachine controller;
  private final KafkaClusterZnodeReader reader;
  private final Supplier<Map<String, TopicImage>> visibleTopics;
  private final Consumer<ClusterMetadataDelta> publishConfigs;
  private final Consumer<ControllerEventSideEffects> outputHandler;
  private final Lane lane;
  private final ZnodeGetChildrenThrottle topicListing;
  private final ZnodeGetChildrenThrottle deletionListing;
  private final Set<String> topicsBeingRead = new HashSet<>();

  /**
   * The topics that this broker has just created. A queued task will read all their znodes
   * together.
   */
  private final Set<String> createdTopics = new HashSet<>();

  /**
   * Creates the controller's watcher of the broker and topic znodes.
   *
   * @param visibleTopics the topics currently visible to clients, by name
   * @param publishConfigs publishes topic configs immediately, ahead of pending metadata changes
   * @param outputHandler executes the ZooKeeper writes and broker requests that the controller
   *     state machine returns
   */
  BrokerAndTopicWatcher(
      ControllerStateMachine controller,
      KafkaClusterZnodeReader reader,
      Supplier<Map<String, TopicImage>> visibleTopics,
      Consumer<ClusterMetadataDelta> publishConfigs,
      Consumer<ControllerEventSideEffects> outputHandler,
      Lane lane) {
    this.lane = lane;
    this.topicListing = new ZnodeGetChildrenThrottle(lane, this::listTopics);
    this.deletionListing = new ZnodeGetChildrenThrottle(lane, this::listDeletions);
    this.controller = controller;
    this.reader = reader;
    this.visibleTopics = visibleTopics;
    this.publishConfigs = publishConfigs;
    this.outputHandler = outputHandler;
  }

  /**
   * Handles a ZooKeeper watch event by rereading what changed: the brokers, the topic list, the
   * topic deletion requests or one topic.
   */
  void onEvent(EventType type, String path) {
    if (path.startsWith(BrokerZnode.PARENT)) {
      refreshBrokers();
    } else if (path.equals(TopicZnode.PARENT)) {
      refreshTopics();
    } else if (path.equals(TopicDeletionMarkerZnode.PARENT)) {
      refreshDeletions();
    } else if (path.startsWith(TopicZnode.PARENT + "/")) {
      String name = path.substring(TopicZnode.PARENT.length() + 1);
      if (type == EventType.NODE_DATA_CHANGED) {
        refreshTopic(name);
      } else if (type == EventType.NODE_DELETED
          && controller.knowsTopic(name)
          && !controller.isMarkedForDeletion(name)) {
        // Another ZooKeeper client deleted the topic znode. List the topics now: a postponed
        // listing would miss the deletion if the topic were recreated before it ran.
        refreshTopics();
        lane.execute(topicListing::flush);
      }
    }
  }

  /** Reads a topic that this broker has created, without waiting for the next topic listing. */
  void onTopicCreated(String name) {
    if (createdTopics.isEmpty()) {
      lane.execute(() -> {
        Set<String> names = new HashSet<>(createdTopics);
        createdTopics.clear();
        readUnknownTopics(names);
      });
    }
    createdTopics.add(name);
  }

  private void refreshBrokers() {
    reader.brokers(brokers -> {
      log.info("Live brokers are now {}", brokers.keySet());
      outputHandler.accept(controller.onBrokersChanged(brokers));
    });
  }

  void refreshTopics() {
    topicListing.request();
  }

  private void listTopics() {
    reader.childNames(
        TopicZnode.PARENT,
        names -> {
          topicListing.onListed(names.size());
          Set<String> removed = new HashSet<>(controller.topicNames());
          removed.removeAll(names);
          ControllerEventSideEffects output = controller.onTopicsRemoved(removed);
          removeUnknownTopics(names, output);
          outputHandler.accept(output);
          readUnknownTopics(names);
        });
  }

  /**
   * Removes topics from the client-visible metadata if they are neither in ZooKeeper nor known to
   * this controller, for example because they were deleted while there was no controller.
   */
  private void removeUnknownTopics(Set<String> names, ControllerEventSideEffects output) {
    for (TopicImage visible : visibleTopics.get().values()) {
      String name = visible.name();
      if (!names.contains(name)
          && !controller.knowsTopic(name)
          && !topicsBeingRead.contains(name)) {
        output.removeTopic(visible);
      }
    }
  }

  private void readUnknownTopics(Set<String> names) {
    Set<String> added = new HashSet<>(names);
    added.removeIf(name -> controller.knowsTopic(name) || topicsBeingRead.contains(name));
    if (added.isEmpty()) {
      return;
    }
    topicsBeingRead.addAll(added);
    read(
        added,
        found -> reader.newTopics(added, found),
        topics -> {
          topicsBeingRead.removeAll(added);
          log.info("Controller found new topics in ZooKeeper topics={}", added);
          outputHandler.accept(controller.onNewTopics(topics));
          // Read the topic deletion requests again. Any request to delete one of the new topics was
          // ignored while that topic was still being loaded from ZooKeeper.
          refreshDeletions();
        });
  }

  void refreshTopic(String name) {
    reader.topic(
        name,
        topic -> {
          if (topic != null) {
            outputHandler.accept(
                controller.onTopicChanged(name, topic.assignment(), topic.version()));
          }
        });
  }

  void refreshDeletions() {
    deletionListing.request();
  }

  private void listDeletions() {
    reader.childNames(
        TopicDeletionMarkerZnode.PARENT,
        names -> {
          deletionListing.onListed(names.size());
          Set<String> known = new HashSet<>();
          for (String name : names) {
            if (LogCluster.isPrivate(name)) {
              log.warn("Ignoring a request to delete a topic of the AMQP server topic={}", name);
            }

            if (controller.knowsTopic(name)) {
              known.add(name);
            } else if (!topicsBeingRead.contains(name)) {
              onDeleteRequestForUnknownTopic(name);
            }
          }
          outputHandler.accept(controller.onDeleteRequests(known));
        });
  }

  /**
   * The controller discards a deletion request for a topic that it does not know. The topic may be
   * newer than the last listing of the topics, so its znode is checked first.
   */
  private void onDeleteRequestForUnknownTopic(String name) {
    reader.topic(
        name,
        topic -> {
          if (topic == null) {
            outputHandler.accept(controller.onDeleteRequests(Set.of(name)));
          } else {
            readUnknownTopics(Set.of(name));
          }
        });
  }

  /** Removes the config of a deleted topic from the cluster metadata. */
  void removeTopicConfig(String topic) {
    ClusterMetadataDelta config = new ClusterMetadataDelta();
    config.putTopicConfig(topic, Map.of());
    publishConfigs.accept(config);
  }

  /**
   * Handles a missing partition state znode. Usually the whole topic was removed; if the topic
   * still exists, the state znode is recreated.
   */
  void onStateMissing(TopicPartition topicPartition) {
    reader.topic(
        topicPartition.topic(),
        topic -> {
          if (topic == null) {
            refreshTopics();
          } else {
            outputHandler.accept(controller.onStateConflict(topicPartition, null));
          }
        });
  }

  /**
   * Reads the given topics from ZooKeeper when a newly elected controller loads the cluster state.
   */
  void readAll(Set<String> names, Consumer<List<StoredTopic>> done) {
    read(names, found -> reader.topics(names, visibleTopics.get(), found), done);
  }

  /**
   * Reads topics together with their configs, so that a topic's config is known before the topic
   * becomes visible. Each config is published as soon as it is read. Publishing it later could
   * overwrite a newer config change.
   */
  private void read(
      Set<String> names,
      Consumer<Consumer<List<StoredTopic>>> topicReader,
      Consumer<List<StoredTopic>> done) {
    List<StoredTopic> found = new ArrayList<>();
    RetryingZkClient.runConcurrently(
        List.of(
            next ->
                reader.topicConfigs(
                    names,
                    configs -> {
                      publishConfigs.accept(configs);
                      next.run();
                    }),
            next ->
                topicReader.accept(topics -> {
                  found.addAll(topics);
                  next.run();
                })),
        () -> done.accept(found));
  }
}
