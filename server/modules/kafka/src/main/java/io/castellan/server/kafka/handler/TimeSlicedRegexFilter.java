package io.castellan.server.kafka.handler;

import io.castellan.server.regex.CostLimitedRegex;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Filters items by a client's regular expression. It runs in time slices so that other tasks on the
 * executor are not starved, and gives up when it exceeds its time budget.
 *
 * @param <T> the item type
 */
public final class TimeSlicedRegexFilter<T> {
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long BUDGET_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Executor executor;
  private final CostLimitedRegex pattern;
  private final Function<T, String> textOf;

  /**
   * Creates a filter that keeps the items that match a regular expression.
   *
   * @param textOf maps an item to the text to match
   */
  public TimeSlicedRegexFilter(
      Executor executor, CostLimitedRegex pattern, Function<T, String> textOf) {
    this.executor = executor;
    this.pattern = pattern;
    this.textOf = textOf;
  }

  /**
   * Starts matching the items against the regular expression, on the executor.
   *
   * @param onResult receives the matching items in order, on the executor
   * @param onTimeout runs instead of {@code onResult} if matching exceeds its time limit
   */
  public void search(Iterable<T> items, Consumer<List<T>> onResult, Runnable onTimeout) {
    List<T> matching = new ArrayList<>();
    executor.execute(() -> runSlice(items.iterator(), matching, 0, onResult, onTimeout));
  }

  private void runSlice(
      Iterator<T> remaining,
      List<T> matching,
      long spentNanos,
      Consumer<List<T>> onResult,
      Runnable onTimeout) {
    long startNanos = System.nanoTime();
    long nanos = 0;
    while (remaining.hasNext() && nanos < SLICE_NANOS) {
      T next = remaining.next();
      if (pattern.matches(textOf.apply(next))) {
        matching.add(next);
      }
      nanos = System.nanoTime() - startNanos;
    }
    long spent = spentNanos + nanos;
    if (!remaining.hasNext()) {
      onResult.accept(matching);
    } else if (spent < BUDGET_NANOS) {
      executor.execute(() -> runSlice(remaining, matching, spent, onResult, onTimeout));
    } else {
      onTimeout.run();
    }
  }
}
