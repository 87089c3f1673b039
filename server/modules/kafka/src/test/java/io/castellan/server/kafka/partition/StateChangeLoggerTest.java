package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateChangeLoggerTest {
  private final ManualClock clock = new ManualClock();
  private final List<String> lines = new ArrayList<>();
  private final StateChangeLogger logger = new StateChangeLogger(clock, lines::add);

  @Test
  void changesInFlightTogetherGetOneLinePerTopicAndKind() {
    logger.onSubmitted();
    for (int partition = 0; partition < 50; partition++) {
      logger.logRoleChange(new TopicPartition("t", partition), partition != 7, "leaderEpoch=3");
      logger.logDeletion(new TopicPartition("old", partition), "topic deleted", 2);
    }
    logger.onApplied();

    assertEquals(
        List.of(
            "Became leader topic=t count=49 partitions=0-6,8-49",
            "Deleted the local replica topic=old count=50 partitions=0-49 reason=[topic deleted] bytes=100",
            "Became follower partition=t-7 leaderEpoch=3"),
        lines);
  }

  @Test
  void manyTopicsAreCountedButEveryDeletionIsNamed() {
    logger.onSubmitted();
    for (int topic = 0; topic < StateChangeLogger.MAX_ROLE_LINES + 5; topic++) {
      logger.logRoleChange(new TopicPartition("t" + topic, 0), true, "");
    }
    logger.logDeletion(new TopicPartition("old", 0), "topic deleted", 2);
    logger.onApplied();

    assertEquals(
        List.of(
            "Deleted the local replica partition=old-0 reason=[topic deleted] bytes=2",
            "Became leader or follower in further topics; DEBUG names them partitions=5"),
        lines.subList(StateChangeLogger.MAX_ROLE_LINES, lines.size()));
  }

  @Test
  void changeOnStalledDiskDoesNotHoldBackTheOthersForGood() {
    logger.onSubmitted();
    logger.logRoleChange(new TopicPartition("t", 0), true, "");
    clock.advanceMs(StateChangeLogger.MAX_DELAY_MS);
    logger.logRoleChange(new TopicPartition("t", 1), true, "");

    assertEquals(List.of("Became leader topic=t count=2 partitions=0-1"), lines);
  }
}
