package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.Controller;
import io.castellan.server.kafka.cluster.ControllerOutput;
import io.castellan.server.kafka.cluster.ElectionType;
import io.castellan.server.kafka.znodes.LogDirEventZnode;
import io.castellan.server.kafka.znodes.PartitionListZnode;
import io.castellan.server.kafka.znodes.ReassignmentZnode;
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
final class AdminWatches {
  private static final Logger log = LoggerFactory.getLogger(AdminWatches.class);

  private final Controller controller;
  private final Znodes znodes;
  private final ClusterReader reader;
  private final Consumer<ControllerOutput> perform;
  private final Runnable dropElections;
  private final Set<String> notificationsBeingRead = new HashSet<>();

  /**
   * Creates the watcher.
   *
   * @param outputHandler executes the controller's output
   * @param deleteElectionZnode deletes the preferred replica election znode
   */
  AdminWatches(
      Controller controller,
      Znodes znodes,
      ClusterReader reader,
      Consumer<ControllerOutput> perform,
      Runnable dropElections) {
    this.controller = controller;
    this.znodes = znodes;
    this.reader = reader;
    this.perform = perform;
    this.dropElections = dropElections;
  }

  /** Reads all of these znodes and sets the watches. */
  void start() {
    onEvent(PartitionListZnode.ISR_CHANGE_PARENT);
    onEvent(LogDirEventZnode.PARENT);
    onEvent(ReassignmentZnode.PATH);
    onEvent(PartitionListZnode.PREFERRED_ELECTION_PATH);
  }

  /** Handles a watch event. */
  void onEvent(String path) {
    switch (path) {
      case PartitionListZnode.ISR_CHANGE_PARENT ->
          notifications(path, PartitionListZnode::read, this::readIsrChanges);
      case LogDirEventZnode.PARENT ->
          notifications(path, LogDirEventZnode::read, this::readFailures);
      case ReassignmentZnode.PATH ->
          ifThere(
              path,
              data -> ReassignmentZnode.read(data).targets(),
              Map.<TopicPartition, List<Integer>>of(),
              targets -> perform.accept(controller.onReassignmentZnode(targets)));
      case PartitionListZnode.PREFERRED_ELECTION_PATH ->
          ifThere(
              path,
              data -> PartitionListZnode.read(path, data),
              List.<TopicPartition>of(),
              this::elect);
      default -> {}
    }
  }

  private void elect(List<TopicPartition> partitions) {
    log.info(
        "Starting preferred leader election requested through ZooKeeper partitions={}",
        partitions.size());
    perform.accept(controller.onElection(ElectionType.PREFERRED, partitions));
    dropElections.run();
  }

  /**
   * Reads a znode that exists while a request is pending, and watches it whether or not it exists.
   *
   * @param fallback stands in for an unparsable request, so that its znode is deleted like any
   *     other and does not block the next one
   */
  private <T> void ifThere(
      String path, Function<byte @Nullable [], T> parse, T nothing, Consumer<T> wish) {
    znodes.exists(
        path,
        true,
        there -> {
          if (there.isOk()) {
            znodes.read(
                path,
                false,
                read -> {
                  if (read.isOk()) {
                    T found = ClusterReader.understood(read, node -> parse.apply(node.data()));
                    wish.accept(found == null ? nothing : found);
                  }
                });
          }
        });
  }

  /** Reads new notifications and then deletes them, even if they cannot be parsed. */
  private <T> void notifications(
      String parent,
      BiFunction<String, byte @Nullable [], T> parse,
      BiConsumer<List<T>, Runnable> handle) {
    reader.names(
        parent,
        names -> {
          List<String> fresh =
              names.stream()
                  .map(name -> parent + "/" + name)
                  .filter(notificationsBeingRead::add)
                  .sorted()
                  .toList();
          List<T> contents = new ArrayList<>();
          znodes.forEach(
              fresh,
              (path, next) ->
                  znodes.read(
                      path,
                      false,
                      read -> {
                        T found =
                            ClusterReader.understood(read, node -> parse.apply(path, node.data()));
                        if (found != null) {
                          contents.add(found);
                        }
                        next.run();
                      }),
              () -> {
                if (!fresh.isEmpty()) {
                  handle.accept(contents, () -> fresh.forEach(this::drop));
                }
              });
        });
  }

  private void drop(String path) {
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
  private void readIsrChanges(List<List<TopicPartition>> notifications, Runnable done) {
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
                    perform.accept(controller.onIsrRead(partition, state));
                  }
                  next.run();
                }),
        done);
  }

  private void readFailures(List<Integer> brokers, Runnable done) {
    for (int broker : new LinkedHashSet<>(brokers)) {
      log.warn("Broker reported a log directory failure or recovery broker={}", broker);
      perform.accept(controller.onDirectoryFailed(broker));
    }
    done.run();
  }
}
