package io.castellan.server.copy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.StaleKeys;
import io.castellan.server.copy.core.StaleKeys.LogPage;
import io.castellan.server.copy.core.StaleKeys.PagedLog;
import io.castellan.server.lane.Clock;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Stale keys are found exactly if the copy, once it has caught up, has another table. */
class StaleKeysTest {
  @Test
  void agreesWithTheTablesInRandomHistories() throws Exception {
    int stale = 0;
    for (int seed = 0; seed < 300; seed++) {
      var random = new Random(seed);
      SimulatedTopic source = topic();
      SimulatedTopic copy = topic();
      source.put(0, 8);
      catchUp(copy, source);
      for (int step = 0; step < 60; step++) {
        switch (random.nextInt(10)) {
          case 0 -> source.clean();
          case 1 -> copy.clean();
          case 2 -> catchUp(copy, source);
          default -> source.append(random.nextInt(8), random.nextInt(3));
        }
      }
      boolean found = StaleKeys.exist(paged(copy), paged(source), 1 + seed % 8);
      catchUp(copy, source);
      var table = SimulatedTopic.table(copy.present.values());
      assertEquals(!table.equals(SimulatedTopic.table(source.history)), found, "seed " + seed);
      stale += found ? 1 : 0;
    }
    assertTrue(stale > 30 && stale < 270, stale + " stale copies");
  }

  /** Its cleaner removes tombstones at once. */
  private static SimulatedTopic topic() {
    var topic = new SimulatedTopic("t", 1, "compact", Clock.SYSTEM);
    topic.config.put("delete.retention.ms", "-1");
    return topic;
  }

  private static void catchUp(SimulatedTopic copy, SimulatedTopic source) {
    copy.present.putAll(source.present.tailMap(copy.end()));
    copy.history.addAll(source.history.subList(copy.history.size(), source.history.size()));
  }

  private static PagedLog paged(SimulatedTopic topic) {
    long end = topic.end();
    return new PagedLog(
        new OffsetRange(0, end), from -> new LogPage(topic.fetch(new OffsetRange(from, end)), end));
  }
}
