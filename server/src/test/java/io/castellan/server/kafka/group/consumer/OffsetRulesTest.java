package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.Committer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the errors returned for offset commits with a wrong member epoch. */
class OffsetRulesTest {
  private final GroupWorld world = new GroupWorld(1, GroupMutation.NONE);

  /** A producer treats error codes that it does not know as fatal. */
  @Test
  void staleEpochErrorDependsOnRequestVersion() {
    world.calm = true;
    SimulatedMember member = new SimulatedMember(world, "m", List.of("a"), "");
    while (!world.isQuiet() || member.reads().isEmpty()) {
      member.step();
      world.step();
    }
    int epoch = requireNonNull(world.group()).tables.current("m").epoch();

    assertEquals(ErrorCode.NONE, commit(epoch, true, false));
    assertEquals(ErrorCode.ILLEGAL_GENERATION, commit(epoch + 1, true, false));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, true, true));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, false, true));
  }

  private ErrorCode commit(int epoch, boolean inTransaction, boolean knowsEpochs) {
    return requireNonNull(world.group())
        .checkCommit(new Committer("m", null, epoch, inTransaction, knowsEpochs), world.nowMs)
        .of(new TopicPartition("a", 0));
  }
}
