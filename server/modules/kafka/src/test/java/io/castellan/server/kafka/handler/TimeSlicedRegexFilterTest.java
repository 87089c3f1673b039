package io.castellan.server.kafka.handler;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.regex.CostLimitedRegex;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TimeSlicedRegexFilterTest {
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final List<String> outcome = new ArrayList<>();

  private TimeSlicedRegexFilter<String> filterFor(String regex) {
    return new TimeSlicedRegexFilter<>(
        tasks::add, requireNonNull(CostLimitedRegex.compile(regex)), Function.identity());
  }

  /** Runs the queued tasks and returns how many there were. */
  private int runAllTasks() {
    int slices = 0;
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
      slices++;
    }
    return slices;
  }

  @Test
  void findsMatchesInOrderOnExecutor() {
    filterFor("a.*")
        .search(List.of("b", "ab", "ba", "a"), outcome::addAll, () -> outcome.add("given up"));
    assertEquals(List.of(), outcome);
    runAllTasks();
    assertEquals(List.of("ab", "a"), outcome);
  }

  @Test
  void expensiveRegexLetsOtherTasksRunAndEventuallyTimesOut() {
    List<String> ids = Collections.nCopies(1_000_000, "a".repeat(200));
    filterFor("(a{0,30}b?){30}c")
        .search(ids, found -> outcome.add("found"), () -> outcome.add("given up"));
    assertTrue(runAllTasks() > 10);
    assertEquals(List.of("given up"), outcome);
  }
}
