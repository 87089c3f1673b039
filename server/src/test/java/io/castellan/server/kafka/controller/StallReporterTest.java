package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.Stall;
import io.castellan.server.kafka.log.LogLines;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StallReporterTest {
  @Test
  void logsOneLineForManyPartitionsAndRateLimitsRepeats() {
    List<Stall> stalls =
        List.of(
            new Stall(
                Stall.Kind.NO_LEADER,
                Set.of(1001),
                IntStream.range(0, 10_000).mapToObj(i -> new TopicPartition("t", i)).toList()));
    StallReporter reporter = new StallReporter();
    try (LogLines lines = new LogLines()) {
      reporter.report(List.of(), Set.of(1002), 0);
      reporter.report(stalls, Set.of(1002), 1);
      reporter.report(stalls, Set.of(1002), StallReporter.REPEAT_MS);
      lines.assertOne(
          "WARN Partitions have no leader",
          "waitingFor=[1001] liveBrokers=[1002] count=10000 partitions=[t-0, ");
      reporter.report(stalls, Set.of(1002), StallReporter.REPEAT_MS + 1);
      reporter.report(List.of(), Set.of(1002), StallReporter.REPEAT_MS + 2);
      assertEquals(2, lines.containing("WARN").size());
      lines.assertOne("INFO No partition is waiting");
    }
  }
}
