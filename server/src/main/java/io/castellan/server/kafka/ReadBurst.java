package io.castellan.server.kafka;

import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches the lane tasks created by the requests of one socket read. The lanes are woken at the end
 * of the read, so each can handle all of its tasks with one write. Owned by the connection's event
 * loop.
 *
 * <p>If a lane is idle, the event loop runs the tasks itself, which avoids a thread switch. It does
 * not when there are many tasks, which two threads finish sooner, or when the caller says that a
 * task may be slow.
 */
public final class ReadBurst {
  /**
   * Number of tasks after which the lanes are woken before the read ends. They then have a large
   * enough batch, and the event loop can keep reading.
   */
  private static final int MAX_WAITING = 16;

  private final List<Lane> lanes = new ArrayList<>(1);
  private boolean reading;
  private boolean here;
  private int waiting;

  /** Marks the start of a read. {@link #end} must follow. */
  void begin() {
    reading = true;
  }

  /** Marks the end of the read and runs or wakes the lanes that have tasks. */
  void end() {
    reading = false;
    for (int i = 0; i < lanes.size(); i++) {
      if (here) {
        lanes.get(i).runHere();
      } else {
        lanes.get(i).wake();
      }
    }
    lanes.clear();
    waiting = 0;
  }

  /**
   * Submits a task to a lane. Must be called on the event loop.
   *
   * @param mayRunInline whether any event loop may run the task itself
   */
  public void execute(Lane lane, Runnable task, boolean mayRunHere) {
    if (mayRunHere) {
      lane.enqueue(task);
    } else {
      lane.enqueueUnlent(task);
    }
    if (!reading) {
      lane.wake();
      return;
    }
    here = mayRunHere && (here || waiting == 0);
    if (!lanes.contains(lane)) {
      lanes.add(lane);
    }
    if (++waiting >= MAX_WAITING) {
      lanes.forEach(Lane::wake);
      lanes.clear();
      waiting = 1; // The rest of this read is not run inline.
      here = false;
    }
  }
}
