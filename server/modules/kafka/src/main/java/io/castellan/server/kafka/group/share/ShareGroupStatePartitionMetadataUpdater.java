package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Updates a share group's record of which partitions have state in the share coordinator. */
final class ShareGroupStatePartitionMetadataUpdater implements GroupCoordinatorOperation {
  private final ShareGroup group;
  private final Supplier<ErrorCode> update;
  private final Consumer<ErrorCode> callback;
  private ErrorCode outcome = ErrorCode.NONE;

  /**
   * Creates an operation that updates a share group's partition metadata.
   *
   * @param update applies the update and returns {@code NONE}, or an error code if the update is
   *     rejected
   * @param callback receives the result of {@code update} once the log write is committed, or the
   *     error if the write fails
   */
  ShareGroupStatePartitionMetadataUpdater(
      ShareGroup group, Supplier<ErrorCode> update, Consumer<ErrorCode> callback) {
    this.group = group;
    this.update = update;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    outcome = update.get();
    if (outcome == ErrorCode.NONE) {
      group.targetAssigner.onChange();
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    responses.respond(callback, outcome);
    group.stateSync.sendPendingRequests(nowMs, responses);
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.targetAssigner.onRollback();
    out.respond(callback, error);
  }
}
