package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StalledOperationLoggerTest {
  @Test
  void logsOneRateLimitedWarningForManyLeaderlessPartitions() {
    List<StalledControllerOperation> stalls =
        List.of(
            new StalledControllerOperation(
                StalledControllerOperation.Kind.NO_LEADER,
                Set.of(1001),
                IntStream.range(0, 10_000).mapToObj(i -> new TopicPartition("t", i)).toList()));
    StalledOperationLogger stallLogger = new StalledOperationLogger();
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      stallLogger.report(List.of(), Set.of(1002), 0);
      stallLogger.report(stalls, Set.of(1002), 1);
      stallLogger.report(stalls, Set.of(1002), StalledOperationLogger.REPEAT_MS);
      lines.assertOne(
          "WARN Partitions have no leader",
          "waitingFor=[1001] liveBrokers=[1002] count=10000 partitions=[t-0, ");
      stallLogger.report(stalls, Set.of(1002), StalledOperationLogger.REPEAT_MS + 1);
      stallLogger.report(List.of(), Set.of(1002), StalledOperationLogger.REPEAT_MS + 2);
      assertEquals(2, lines.containing("WARN").size());
      lines.assertOne("INFO All leader elections, reassignments and topic deletions");
    }
  }
}
