package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Updates a share group's state partition metadata. */
final class StateChange implements Turn {
  private final ShareGroup group;
  private final Supplier<ErrorCode> change;
  private final Consumer<ErrorCode> to;
  private ErrorCode outcome = ErrorCode.NONE;

  /**
   * Creates the operation.
   *
   * @param change applies the update and returns {@code NONE}, or returns the reason it was
   *     rejected
   * @param to receives that result once it is committed, or the write error
   */
  StateChange(ShareGroup group, Supplier<ErrorCode> change, Consumer<ErrorCode> to) {
    this.group = group;
    this.change = change;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    outcome = change.get();
    if (outcome == ErrorCode.NONE) {
      group.targets.onChange();
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    answers.answer(to, outcome);
    group.talk.tell(nowMs, answers);
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.targets.onUndone();
    out.answer(to, error);
  }
}
