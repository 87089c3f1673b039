package io.castellan.server.kafka.kraft.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.client.Controllers;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * How far this broker has applied the metadata log, to its cache and its replicas. Owned by the
 * lane.
 */
final class AppliedOffset {
  /** How long a response is held back for a broker that is behind. */
  private static final int CATCH_UP_MS = 5_000;

  private record Waiter(long offset, CompletableFuture<Void> reached) {}

  private final Controllers controllers;
  private final ControllerChannel channel;
  private final Lane lane;
  private final List<Waiter> waiters = new ArrayList<>();
  private volatile long offset = -1;
  private boolean mayDescribeQuorum = true;

  AppliedOffset(Controllers controllers, ControllerChannel channel, Lane lane) {
    this.controllers = controllers;
    this.channel = channel;
    this.lane = lane;
  }

  /** Returns the offset of the last applied record. Thread-safe. */
  long get() {
    return offset;
  }

  void advance(long applied) {
    offset = Math.max(offset, applied);
    List<Waiter> reached = waiters.stream().filter(waiter -> waiter.offset <= offset).toList();
    waiters.removeIf(waiter -> waiter.offset <= offset || waiter.reached.isDone());
    reached.forEach(waiter -> waiter.reached.complete(null));
  }

  /**
   * Runs a task once this broker has applied what the controller has committed by now, so that a
   * client that has changed something finds it changed.
   */
  void catchUp(Runnable task) {
    if (controllers.isLocal()) {
      await(controllers.raft().highWatermark() - 1, task);
    } else if (!mayDescribeQuorum) {
      task.run();
    } else {
      channel.send(
          DescribeQuorum.Response.class,
          (version, versions) ->
              new DescribeQuorum.Request(
                  List.of(
                      new DescribeQuorum.Request.Topic(
                          TopicNames.CLUSTER_METADATA,
                          List.of(new DescribeQuorum.Request.Partition(0))))),
          DescribeQuorum.Response::errorCode,
          0,
          quorum -> {
            mayDescribeQuorum = quorum.errorCode() != ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code();
            await(
                quorum.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .mapToLong(partition -> partition.highWatermark() - 1)
                    .max()
                    .orElse(-1),
                task);
          },
          failure -> task.run());
    }
  }

  private void await(long wanted, Runnable task) {
    if (offset >= wanted) {
      task.run();
      return;
    }
    CompletableFuture<Void> reached = new CompletableFuture<>();
    ScheduledTaskHandle timeout = lane.schedule(CATCH_UP_MS, () -> reached.complete(null));
    reached.thenRun(
        () -> {
          timeout.cancel();
          lane.execute(task);
        });
    waiters.add(new Waiter(wanted, reached));
  }
}
