package io.castellan.server.kafka.network;

import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Delays client requests until the broker has cluster metadata, because its responses would be
 * wrong before then. Controller requests are served in the meantime. Thread-safe.
 */
public final class StartupGate {
  private final ConcurrentLinkedQueue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private volatile boolean open;

  /** Returns a gate that is already open. */
  static StartupGate alreadyOpen() {
    StartupGate gate = new StartupGate();
    gate.open();
    return gate;
  }

  boolean isOpen() {
    return open;
  }

  /** Starts serving clients and runs the waiting tasks. */
  public void open() {
    open = true;
    runAll();
  }

  /** Runs a task when the gate opens, or immediately if it is open. */
  void whenOpen(Runnable task) {
    waiting.add(task);
    if (open) {
      runAll(); // The gate may have opened after the caller checked it.
    }
  }

  private void runAll() {
    Runnable next;
    while ((next = waiting.poll()) != null) {
      next.run();
    }
  }
}
