package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the errors returned for offset commits with a wrong member epoch. */
class ConsumerOffsetEpochValidatorTest {
  private final ConsumerGroupSimulator world =
      new ConsumerGroupSimulator(1, ConsumerGroupSimulationBug.NONE);

  /**
   * Older request versions get ILLEGAL_GENERATION, because a producer treats error codes that it
   * does not know as fatal.
   */
  @Test
  void staleEpochErrorDependsOnRequestVersion() {
    world.faultsDisabled = true;
    SimulatedKip848Consumer member = new SimulatedKip848Consumer(world, "m", List.of("a"), "");
    while (!world.isIdle() || member.ownedPartitions().isEmpty()) {
      member.step();
      world.step();
    }
    int epoch = requireNonNull(world.group()).tables.current("m").epoch();

    assertEquals(ErrorCode.NONE, commit(epoch, true, false));
    assertEquals(ErrorCode.ILLEGAL_GENERATION, commit(epoch + 1, true, false));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, true, true));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, false, true));
  }

  private ErrorCode commit(int epoch, boolean inTransaction, boolean supportsEpochErrors) {
    return requireNonNull(world.group())
        .validateOffsetCommit(
            new OffsetCommitterIdentity("m", null, epoch, inTransaction, supportsEpochErrors),
            world.nowMs)
        .validate(new TopicPartition("a", 0));
  }
}
