package io.castellan.server.kafka.kraft.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * How far this broker has applied the metadata log, to its cache and its replicas. Owned by the
 * lane.
 */
final class AppliedOffset {
  /** How long a response is held back for a broker that is behind. */
  private static final int CATCH_UP_MS = 5_000;

  private record Waiter(long offset, CompletableFuture<Boolean> reached) {}

  private final ControllerFinder controllers;
  private final ControllerChannel channel;
  private final Lane lane;
  private final List<Waiter> waiters = new ArrayList<>();
  private volatile long offset = -1;
  private boolean mayDescribeQuorum = true;

  AppliedOffset(ControllerFinder controllers, ControllerChannel channel, Lane lane) {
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
    reached.forEach(waiter -> waiter.reached.complete(true));
  }

  /**
   * Runs a task once this broker has applied what the controller has committed by now, so that a
   * client that has changed something finds it changed.
   */
  void catchUp(Runnable task) {
    confirm(isCurrent -> task.run());
  }

  /** Like {@link #catchUp}, but tells the task whether that succeeded or was given up. */
  void confirm(Consumer<Boolean> task) {
    if (controllers.isLocal()) {
      await(controllers.raft().highWatermark() - 1, task);
    } else if (!mayDescribeQuorum) {
      task.accept(false);
    } else {
      channel.send(
          MetadataCalls.quorum(),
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
          failure -> task.accept(false));
    }
  }

  private void await(long wanted, Consumer<Boolean> task) {
    if (offset >= wanted) {
      task.accept(wanted >= 0);
      return;
    }
    CompletableFuture<Boolean> reached = new CompletableFuture<>();
    ScheduledTaskHandle timeout = lane.schedule(CATCH_UP_MS, () -> reached.complete(false));
    reached.thenAccept(isCurrent -> {
      timeout.cancel();
      lane.execute(() -> task.accept(isCurrent));
    });
    waiters.add(new Waiter(wanted, reached));
  }
}
