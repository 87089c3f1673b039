package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the errors returned for offset commits with a wrong member epoch. */
class OffsetCommitEpochTest {
  private final ConsumerGroupSimulator simulator =
      new ConsumerGroupSimulator(1, InjectedConsumerGroupBug.NONE);

  /**
   * Older request versions get ILLEGAL_GENERATION, because a producer treats error codes that it
   * does not know as fatal.
   */
  @Test
  void staleEpochErrorDependsOnRequestVersion() {
    simulator.faultsDisabled = true;
    SimulatedKip848Consumer member = new SimulatedKip848Consumer(simulator, "m", List.of("a"), "");
    while (!simulator.isIdle() || member.ownedPartitions().isEmpty()) {
      member.step();
      simulator.step();
    }
    int epoch = requireNonNull(simulator.group()).current("m").epoch();

    assertEquals(ErrorCode.NONE, commit(epoch, true, false));
    assertEquals(ErrorCode.ILLEGAL_GENERATION, commit(epoch + 1, true, false));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, true, true));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit(epoch + 1, false, true));
  }

  private ErrorCode commit(int epoch, boolean inTransaction, boolean supportsEpochErrors) {
    return requireNonNull(simulator.group())
        .validateOffsetCommit(
            new OffsetCommitterIdentity("m", null, epoch, inTransaction, supportsEpochErrors),
            simulator.nowMs)
        .validate(new TopicPartition("a", 0));
  }
}
