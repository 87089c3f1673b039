package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.copy.restore.PlannedRestore;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where {@code --until} ends a partition whose timestamps are out of order. */
class WrongClockTest {
  private static final long MINUTE_MS = 60_000;

  /**
   * A record's letter tells its timestamp: e is earlier, l later, j just after that time, i just
   * before it, and f after the last backup. At a bar, an earlier backup is taken.
   */
  @ParameterizedTest
  @CsvSource({
    "eeeeeeelllllll, 7, 7, false",
    "eefeeeeeee|eelll, 12, 12, false",
    "ee|efeeeeeeeeelll, 13, 13, false",
    "eeleeeeeee|eelll, 12, 12, false",
    "ee|eleeeeeeeeelll, 3, 13, true",
    "ee|ellllllllllle, 3, 3, false",
    "eejiilllll, 2, 5, false",
    "ffff|, 0, 4, true",
    "ee|eefff, 4, 4, true",
    "eellllllllllleeeeeeeeeeeeeeeeeee, 2, 32, true"
  })
  void endsWhereTheRecordsAgreeOrAsks(String records, long first, long best, boolean asks)
      throws Exception {
    var rig = new BackupRig();
    SimulatedTopic topic = rig.create("t", "delete");
    long untilMs = rig.clock.wallClockMs() + 10 * MINUTE_MS;
    Map<Character, Long> leads =
        Map.of('e', -10 * MINUTE_MS, 'i', -5L, 'j', 5L, 'l', MINUTE_MS, 'f', 600 * MINUTE_MS);
    for (int i = 0; i < records.length(); i++) {
      char letter = records.charAt(i);
      if (letter == '|') {
        rig.backup();
      } else {
        topic.append(0, 1, untilMs + requireNonNull(leads.get(letter)));
      }
    }
    rig.clock.advanceMs(60 * MINUTE_MS);
    rig.backup();

    var plan = PlannedRestore.of(rig.store(), untilMs, "");
    assertEquals(asks ? List.of("cut:t") : List.of(), plan.doubtNames());
    assertEquals(topic.history.subList(0, (int) first), rig.read(plan.reader()).of("t"));
    plan = PlannedRestore.of(rig.store(), untilMs, "BEST");
    assertEquals(List.of(), plan.doubts());
    assertEquals(topic.history.subList(0, (int) best), rig.read(plan.reader()).of("t"));
  }
}
