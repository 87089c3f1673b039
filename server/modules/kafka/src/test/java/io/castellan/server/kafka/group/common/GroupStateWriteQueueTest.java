package io.castellan.server.kafka.group.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the outcome of a group's log write determines when its operations respond. */
class GroupStateWriteQueueTest {
  private final GroupStateWriteQueue writeQueue =
      new GroupStateWriteQueue(nowMs -> {}, (nowMs, out) -> {});
  private final GroupTable<String> table =
      new GroupTable<>(
          "g",
          writeQueue,
          RecordType.named(
              10,
              ShareGroupRecord.MemberKey::new,
              ShareGroupRecord.Member.class,
              row -> new ShareGroupRecord.Member(null, row, "", List.of()),
              ShareGroupRecord.Member::clientId));
  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
  private final List<String> responsesSeen = new ArrayList<>();

  @Test
  void readOnlyOperationRespondsImmediately() {
    submit("look", null);
    assertEquals(List.of("look"), responsesSeen);
  }

  /**
   * A write that timed out is rolled back in memory, but may still have reached the log. Responses
   * must wait until the rolled-back state is written to the log. Otherwise the next coordinator
   * could load changes that clients were told do not exist.
   */
  @Test
  void readsWaitUntilTimedOutWriteIsRolledBack() {
    submit("put", "1");
    completeAppend(ErrorCode.REQUEST_TIMED_OUT);
    submit("look", null);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE"), responsesSeen);

    completeAppend(ErrorCode.NONE);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE", "look"), responsesSeen);
    submit("look again", null);
    assertEquals("look again", responsesSeen.get(2));
  }

  @Test
  void servesReadsAfterWriteFailsWithNotEnoughReplicas() {
    submit("put", "1");
    completeAppend(ErrorCode.NOT_ENOUGH_REPLICAS);
    submit("look", null);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE", "look"), responsesSeen);
  }

  /**
   * Submits an operation to the write queue.
   *
   * @param value the value that the operation writes; null for a read-only operation
   */
  private void submit(String name, @Nullable String value) {
    GroupCoordinatorOperation operation =
        new GroupCoordinatorOperation() {
          @Override
          public void apply(long nowMs) {
            if (value != null) {
              table.put("key", value);
            }
          }

          @Override
          public void respond(long nowMs, CoordinatorResult responses) {
            responses.respond(responsesSeen::add, name);
          }

          @Override
          public void reject(ErrorCode error, CoordinatorResult out) {
            out.respond(responsesSeen::add, name + ": " + error);
          }
        };
    CoordinatorResult out = new CoordinatorResult();
    writeQueue.submit(operation, 0, out);
    applyEffects(out);
  }

  private void completeAppend(ErrorCode outcome) {
    CoordinatorResult next = new CoordinatorResult();
    appends.remove().whenCommitted().onCommitted(outcome, 0, next);
    applyEffects(next);
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    appends.addAll(out.appends());
  }
}
