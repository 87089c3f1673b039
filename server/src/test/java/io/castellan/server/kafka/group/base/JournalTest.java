package io.castellan.server.kafka.group.base;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests when operations get their responses, depending on the result of the write. */
class JournalTest {
  private final Journal journal = new Journal(nowMs -> {}, (nowMs, out) -> {});
  private final RecordTable<String, String> table =
      new RecordTable<>(
          journal,
          (key, value) -> new CoordinatorRecord(bytes(key), value == null ? null : bytes(value)));
  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
  private final List<String> heard = new ArrayList<>();

  @Test
  void readOnlyOperationRespondsImmediately() {
    take("look", null);
    assertEquals(List.of("look"), heard);
  }

  /** Otherwise the next coordinator could load records that were rolled back in memory. */
  @Test
  void delaysResponsesUntilLogIsRepairedAfterTimeout() {
    take("put", "1");
    finish(ErrorCode.REQUEST_TIMED_OUT);
    take("look", null);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE"), heard);

    finish(ErrorCode.NONE);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE", "look"), heard);
    take("look again", null);
    assertEquals("look again", heard.get(2));
  }

  @Test
  void servesReadOnlyOperationsAfterNotEnoughReplicas() {
    take("put", "1");
    finish(ErrorCode.NOT_ENOUGH_REPLICAS);
    take("look", null);
    assertEquals(List.of("put: COORDINATOR_NOT_AVAILABLE", "look"), heard);
  }

  /**
   * Submits an operation.
   *
   * @param value the value it writes; null for a read-only operation
   */
  private void take(String name, @Nullable String value) {
    Turn turn =
        new Turn() {
          @Override
          public void change(long nowMs) {
            if (value != null) {
              table.put("key", value);
            }
          }

          @Override
          public void answer(long nowMs, Effects answers) {
            answers.answer(heard::add, name);
          }

          @Override
          public void refuse(ErrorCode error, Effects out) {
            out.answer(heard::add, name + ": " + error);
          }
        };
    Effects out = new Effects();
    journal.take(turn, 0, out);
    carryOut(out);
  }

  private void finish(ErrorCode outcome) {
    Effects next = new Effects();
    appends.remove().whenCommitted().onCommitted(outcome, 0, next);
    carryOut(next);
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    appends.addAll(out.appends());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
