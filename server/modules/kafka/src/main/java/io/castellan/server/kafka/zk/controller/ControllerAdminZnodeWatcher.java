package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.zk.data.LogDirEventZnode;
import io.castellan.server.kafka.zk.data.PartitionListZnodeFormat;
import io.castellan.server.kafka.zk.data.ReassignmentZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the znodes through which tools and brokers signal the controller: reassignments,
 * preferred leader elections, ISR change notifications and log directory events. Owned by the
 * controller lane.
 */
final class ControllerAdminZnodeWatcher {
  private static final Logger log = LoggerFactory.getLogger(ControllerAdminZnodeWatcher.class);

  private final ControllerStateMachine controller;
  private final RetryingZkClient znodes;
  private final KafkaClusterZnodeReader reader;
  private final Consumer<ControllerEventSideEffects> outputHandler;
  private final Runnable deleteElectionZnode;
  private final Set<String> notificationsBeingRead = new HashSet<>();

  /**
   * Creates the watcher of the admin request and notification znodes.
   *
   * @param outputHandler executes the ZooKeeper writes and broker requests that the controller
   *     state machine returns
   * @param deleteElectionZnode deletes the preferred replica election znode
   */
  ControllerAdminZnodeWatcher(
      ControllerStateMachine controller,
      RetryingZkClient znodes,
      KafkaClusterZnodeReader reader,
      Consumer<ControllerEventSideEffects> outputHandler,
      Runnable deleteElectionZnode) {
    this.controller = controller;
    this.znodes = znodes;
    this.reader = reader;
    this.outputHandler = outputHandler;
    this.deleteElectionZnode = deleteElectionZnode;
  }

  /**
   * Reads and watches the znodes for ISR changes, log directory events, reassignments and preferred
   * leader elections.
   */
  void start() {
    onEvent(PartitionListZnodeFormat.ISR_CHANGE_PARENT);
    onEvent(LogDirEventZnode.PARENT);
    onEvent(ReassignmentZnode.PATH);
    onEvent(PartitionListZnodeFormat.PREFERRED_ELECTION_PATH);
  }

  /**
   * Reads and processes the admin request or notification znodes at the path whose ZooKeeper watch
   * has fired.
   */
  void onEvent(String path) {
    switch (path) {
      case PartitionListZnodeFormat.ISR_CHANGE_PARENT ->
          processNotifications(
              path, PartitionListZnodeFormat::decode, this::onIsrChangeNotifications);
      case LogDirEventZnode.PARENT ->
          processNotifications(path, LogDirEventZnode::decode, this::onLogDirEvents);
      case ReassignmentZnode.PATH ->
          readRequestZnode(
              path,
              data -> ReassignmentZnode.decode(data).targets(),
              Map.<TopicPartition, List<Integer>>of(),
              targets -> outputHandler.accept(controller.onReassignmentRequest(targets)));
      case PartitionListZnodeFormat.PREFERRED_ELECTION_PATH ->
          readRequestZnode(
              path,
              data -> PartitionListZnodeFormat.decode(path, data),
              List.<TopicPartition>of(),
              this::electPreferredLeaders);
      default -> {}
    }
  }

  private void electPreferredLeaders(List<TopicPartition> partitions) {
    log.info(
        "Starting preferred leader election requested through ZooKeeper partitionCount={}",
        partitions.size());
    outputHandler.accept(controller.onElection(ElectionType.PREFERRED, partitions));
    deleteElectionZnode.run();
  }

  /**
   * Reads and watches an admin request znode. The znode exists only while a request is pending, so
   * the watch is set even if it does not exist.
   *
   * @param fallback the empty request that is processed if the znode cannot be parsed. Processing
   *     it deletes the corrupt znode, which would otherwise block all later requests
   */
  private <T> void readRequestZnode(
      String path, Function<byte @Nullable [], T> parse, T fallback, Consumer<T> handler) {
    znodes.exists(
        path,
        true,
        exists -> {
          if (exists.isOk()) {
            znodes.read(
                path,
                false,
                read -> {
                  if (read.isOk()) {
                    T found =
                        KafkaClusterZnodeReader.parseOrNull(read, node -> parse.apply(node.data()));
                    handler.accept(found == null ? fallback : found);
                  }
                });
          }
        });
  }

  /**
   * Reads the new notification znodes under a parent znode and then deletes them, even if they
   * cannot be parsed.
   */
  private <T> void processNotifications(
      String parent,
      BiFunction<String, byte @Nullable [], T> parse,
      BiConsumer<List<T>, Runnable> handle) {
    reader.childNames(
        parent,
        names -> {
          List<String> newPaths =
              names.stream()
                  .map(name -> parent + "/" + name)
                  .filter(notificationsBeingRead::add)
                  .sorted()
                  .toList();
          List<T> contents = new ArrayList<>();
          znodes.forEach(
              newPaths,
              (path, next) ->
                  znodes.read(
                      path,
                      false,
                      read -> {
                        T found =
                            KafkaClusterZnodeReader.parseOrNull(
                                read, node -> parse.apply(path, node.data()));
                        if (found != null) {
                          contents.add(found);
                        }
                        next.run();
                      }),
              () -> {
                if (!newPaths.isEmpty()) {
                  handle.accept(contents, () -> newPaths.forEach(this::deleteNotification));
                }
              });
        });
  }

  private void deleteNotification(String path) {
    znodes.delete(
        path,
        error -> {
          notificationsBeingRead.remove(path);
          if (error != KeeperError.OK && error != KeeperError.NO_NODE) {
            log.warn("Failed to delete notification znode path={} error={}", path, error);
          }
        });
  }

  /**
   * Reads the states of partitions whose leaders wrote the ISR directly, as brokers before 2.7 do.
   */
  private void onIsrChangeNotifications(List<List<TopicPartition>> notifications, Runnable done) {
    Set<TopicPartition> changed = new LinkedHashSet<>();
    notifications.forEach(changed::addAll);
    znodes.forEach(
        changed,
        (partition, next) ->
            reader.state(
                partition.topic(),
                partition.partition(),
                state -> {
                  if (state != null) {
                    outputHandler.accept(controller.onIsrChangeNotification(partition, state));
                  }
                  next.run();
                }),
        done);
  }

  private void onLogDirEvents(List<Integer> brokers, Runnable done) {
    for (int broker : new LinkedHashSet<>(brokers)) {
      log.warn(
          "A broker reported that a log directory failed or recovered; the controller is checking"
              + " which of its replicas are online. See that broker's log for the directory"
              + " broker={}",
          broker);
      outputHandler.accept(controller.onLogDirEvent(broker));
    }
    done.run();
  }
}
