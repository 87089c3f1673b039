package io.castellan.server.amqp.message;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A bound on the bytes in one stage of a message's way. Leases are granted in the order of their
 * requests, and an empty pool grants any size, so no request waits for ever. Thread-safe.
 */
public final class MemoryPool {
  private final long limit;
  private final Deque<Lease> waiting = new ArrayDeque<>(0);
  private long used;

  /** A request for bytes. Closing it returns them, or withdraws the request. */
  public final class Lease implements AutoCloseable {
    private final CompletableFuture<Void> granted = new CompletableFuture<>();
    private final long bytes;
    private volatile boolean closed;

    private Lease(long bytes) {
      this.bytes = bytes;
    }

    public long bytes() {
      return bytes;
    }

    public boolean isGranted() {
      return granted.isDone();
    }

    /** Completes on any thread. */
    public CompletableFuture<Void> granted() {
      return granted;
    }

    /** Runs a task once the lease is granted, unless it is closed by then. */
    public void then(Executor executor, Runnable task) {
      granted.thenRun(() ->
          executor.execute(() -> {
            if (!closed) {
              task.run();
            }
          }));
    }

    @Override
    public void close() {
      boolean counted;
      synchronized (MemoryPool.this) {
        counted = !closed && !waiting.remove(this);
        closed = true;
      }
      add(counted ? -bytes : 0);
    }
  }

  public MemoryPool(long limit) {
    this.limit = limit;
  }

  public Lease lease(long bytes) {
    Lease lease = new Lease(bytes);
    synchronized (this) {
      waiting.add(lease);
    }
    add(0);
    return lease;
  }

  /** Counts bytes that are in memory already, or with a negative number that they have left. */
  public void add(long bytes) {
    for (Lease next = grant(bytes); next != null; next = grant(0)) {
      next.granted.complete(null);
    }
  }

  /** Holds back a source of {@link #add} until the pool is within its limit. */
  public CompletableFuture<Void> whenRoom() {
    return isOverdrawn() ? lease(0).granted : completedFuture(null);
  }

  private synchronized @Nullable Lease grant(long change) {
    used += change;
    Lease next = waiting.peek();
    if (next == null || (used > 0 && used + next.bytes > limit)) {
      return null;
    }
    used += next.bytes;
    return waiting.remove();
  }

  public long limit() {
    return limit;
  }

  public synchronized long used() {
    return used;
  }

  public synchronized boolean isOverdrawn() {
    return used > limit;
  }

  /** Returns whether those who can return their bytes early should do so. */
  public synchronized boolean isContended() {
    return used > limit || !waiting.isEmpty();
  }
}
