package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Delays client requests until the broker has cluster metadata, because its responses would be
 * wrong before then. Controller requests are served in the meantime. Thread-safe.
 */
public final class StartupGate {
  private final ConcurrentLinkedQueue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private volatile boolean open;
  private volatile boolean refusing;

  /** Returns a startup gate that lets client requests through from the start. */
  static StartupGate alreadyOpen() {
    StartupGate gate = new StartupGate();
    gate.open();
    return gate;
  }

  boolean isOpen() {
    return open;
  }

  /** Sets whether a client's request closes its connection, because the metadata is outdated. */
  public void setRefusing(boolean refusing) {
    this.refusing = refusing;
  }

  boolean refuses(ApiKey api) {
    return refusing && !BrokerStartupRequestQueue.ALLOWED_DURING_STARTUP.contains(api.id());
  }

  /** Starts serving clients and runs the waiting tasks. */
  public void open() {
    open = true;
    runAll();
  }

  /** Runs a task once the broker starts serving clients, or immediately if it already has. */
  void whenOpen(Runnable task) {
    waiting.add(task);
    if (open) {
      // The broker is already serving clients, so run the task now. No later event would run it.
      runAll();
    }
  }

  private void runAll() {
    Runnable next;
    while ((next = waiting.poll()) != null) {
      next.run();
    }
  }
}
