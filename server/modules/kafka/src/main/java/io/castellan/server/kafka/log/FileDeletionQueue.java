package io.castellan.server.kafka.log;

import java.util.PriorityQueue;

/**
 * Deletes unused files after {@code file.delete.delay.ms}, so that in-flight reads can finish.
 * Owned by one lane. Queued files have already been renamed, so the next startup deletes any that
 * remain.
 */
public final class FileDeletionQueue {
  private record Deletion(long dueMs, Runnable action) {}

  private final PriorityQueue<Deletion> queue =
      new PriorityQueue<>((a, b) -> Long.compare(a.dueMs, b.dueMs));

  /** Creates an empty deletion queue. */
  public FileDeletionQueue() {}

  /** Schedules a deletion to run at or after {@code dueMs}. */
  public void add(long dueMs, Runnable action) {
    queue.add(new Deletion(dueMs, action));
  }

  /**
   * Runs the deletions that are due.
   *
   * @return the number of deletions run
   * @throws io.castellan.server.storage.StorageException if a file cannot be deleted; the other
   *     deletions stay queued
   */
  public int deleteDue(long nowMs) {
    int count = 0;
    for (Deletion next = queue.peek(); next != null && next.dueMs <= nowMs; next = queue.peek()) {
      queue.remove();
      next.action.run();
      count++;
    }
    return count;
  }

  /** Returns the number of pending deletions. */
  public int size() {
    return queue.size();
  }
}
