package io.castellan.server.amqp.queue;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A deque of message ids. Consecutive ids share one element, so a backlog that expires as a whole
 * takes almost no room here.
 */
final class IdRuns {
  private static final int RUN_BYTES = 40;

  private static final class Run {
    long first;
    long last;

    Run(long id) {
      first = id;
      last = id;
    }
  }

  private final Deque<Run> runs = new ArrayDeque<>(0);
  private long size;

  long size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  void add(long id) {
    if (isEmpty() || runs.getLast().last != id - 1) {
      runs.add(new Run(id));
    } else {
      runs.getLast().last = id;
    }
    size++;
  }

  void addFirst(long id) {
    runs.addFirst(new Run(id));
    size++;
  }

  /** Appends all ids to another deque, and leaves this one empty. */
  void moveTo(IdRuns other) {
    other.runs.addAll(runs);
    other.size += size;
    runs.clear();
    size = 0;
  }

  long first() {
    return runs.getFirst().first;
  }

  long removeFirst() {
    Run run = runs.getFirst();
    if (run.first == run.last) {
      runs.removeFirst();
    }
    size--;
    return run.first++;
  }

  long heapBytes() {
    return (long) RUN_BYTES * runs.size();
  }
}
