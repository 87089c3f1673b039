package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.admin.ClientPattern;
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
final class PatternSearch<T> {
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long BUDGET_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Executor executor;
  private final ClientPattern pattern;
  private final Function<T, String> text;

  /**
   * Creates a filter.
   *
   * @param text returns the text of an item that the expression is matched against
   */
  PatternSearch(Executor executor, ClientPattern pattern, Function<T, String> text) {
    this.executor = executor;
    this.pattern = pattern;
    this.text = text;
  }

  /**
   * Starts filtering on the executor.
   *
   * @param found receives the matching items in order, on the executor
   * @param givenUp runs instead if the time budget is exceeded
   */
  void search(Iterable<T> all, Consumer<List<T>> found, Runnable givenUp) {
    List<T> matching = new ArrayList<>();
    executor.execute(() -> goOn(all.iterator(), matching, 0, found, givenUp));
  }

  private void goOn(
      Iterator<T> rest,
      List<T> matching,
      long spentNanos,
      Consumer<List<T>> found,
      Runnable givenUp) {
    long startNanos = System.nanoTime();
    long nanos = 0;
    while (rest.hasNext() && nanos < SLICE_NANOS) {
      T next = rest.next();
      if (pattern.matches(text.apply(next))) {
        matching.add(next);
      }
      nanos = System.nanoTime() - startNanos;
    }
    long spent = spentNanos + nanos;
    if (!rest.hasNext()) {
      found.accept(matching);
    } else if (spent < BUDGET_NANOS) {
      executor.execute(() -> goOn(rest, matching, spent, found, givenUp));
    } else {
      givenUp.run();
    }
  }
}
