package io.castellan.server.kafka.txn.core;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Allocates unique producer ids (KIP-98). Its state is confined to a serial executor; {@link #next}
 * may be called from any thread.
 *
 * <p>Ids come from a block reserved for this broker. The next block is prefetched when a tenth of
 * the current one is left, so requests rarely wait. Ids still unused at shutdown are lost, which is
 * harmless.
 */
public final class ProducerIdManager {
  private static final int PREFETCH_DIVISOR = 10;

  private final Consumer<Runnable> executor;
  private final ProducerIdBlockAllocator blocks;
  private final ArrayDeque<Consumer<@Nullable Long>> waiting = new ArrayDeque<>();
  private @Nullable ProducerIdBlock currentBlock;
  private @Nullable ProducerIdBlock nextBlock;
  private long nextId;
  private boolean reserving;

  /**
   * Creates a producer id manager.
   *
   * @param executor runs all tasks that access this manager's state, one at a time
   */
  public ProducerIdManager(Consumer<Runnable> executor, ProducerIdBlockAllocator blocks) {
    this.executor = executor;
    this.blocks = blocks;
  }

  /**
   * Allocates a producer id.
   *
   * @param callback receives the id on the executor, or null if no block could be reserved, in
   *     which case the client retries
   */
  public void next(Consumer<@Nullable Long> callback) {
    executor.accept(() -> {
      waiting.addLast(callback);
      serveWaiting();
    });
  }

  private void serveWaiting() {
    while (!waiting.isEmpty() && hasId()) {
      waiting.removeFirst().accept(nextId++);
    }
    if (shouldPrefetch() && nextBlock == null && !reserving) {
      reserving = true;
      blocks.reserve(block -> executor.accept(() -> onBlock(block)));
    }
  }

  private boolean hasId() {
    if (currentBlock != null && nextId <= currentBlock.last()) {
      return true;
    }
    if (nextBlock == null) {
      return false;
    }
    currentBlock = nextBlock;
    nextBlock = null;
    nextId = currentBlock.first();
    return true;
  }

  private boolean shouldPrefetch() {
    return currentBlock == null
        || currentBlock.last() - nextId + 1 <= currentBlock.size() / PREFETCH_DIVISOR;
  }

  private void onBlock(@Nullable ProducerIdBlock block) {
    reserving = false;
    if (block != null) {
      nextBlock = block;
      serveWaiting();
      return;
    }
    // No block of producer ids could be reserved. Fail the waiting requests now; the next request
    // tries to reserve a block again.
    while (!waiting.isEmpty()) {
      waiting.removeFirst().accept(null);
    }
  }
}
