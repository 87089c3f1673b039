package io.castellan.server.kafka.txn;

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
public final class ProducerIds {
  private static final int TENTH = 10;

  private final Consumer<Runnable> owner;
  private final ProducerIdBlocks blocks;
  private final ArrayDeque<Consumer<@Nullable Long>> waiting = new ArrayDeque<>();
  private @Nullable ProducerIdBlock current;
  private @Nullable ProducerIdBlock following;
  private long next;
  private boolean reserving;

  /**
   * Creates a manager.
   *
   * @param owner runs all access to this object, one task at a time
   */
  public ProducerIds(Consumer<Runnable> owner, ProducerIdBlocks blocks) {
    this.owner = owner;
    this.blocks = blocks;
  }

  /**
   * Allocates a producer id.
   *
   * @param callback receives the id on the executor, or null if no block could be reserved, in
   *     which case the client retries
   */
  public void next(Consumer<@Nullable Long> callback) {
    owner.accept(
        () -> {
          waiting.addLast(callback);
          serve();
        });
  }

  private void serve() {
    while (!waiting.isEmpty() && hasId()) {
      waiting.removeFirst().accept(next++);
    }
    if (isRunningOut() && following == null && !reserving) {
      reserving = true;
      blocks.reserve(block -> owner.accept(() -> onBlock(block)));
    }
  }

  private boolean hasId() {
    if (current != null && next <= current.last()) {
      return true;
    }
    if (following == null) {
      return false;
    }
    current = following;
    following = null;
    next = current.first();
    return true;
  }

  private boolean isRunningOut() {
    return current == null || current.last() - next + 1 <= current.size() / TENTH;
  }

  private void onBlock(@Nullable ProducerIdBlock block) {
    reserving = false;
    if (block != null) {
      following = block;
      serve();
      return;
    }
    // Fail the waiting requests now; the next request tries to reserve a block again.
    while (!waiting.isEmpty()) {
      waiting.removeFirst().accept(null);
    }
  }
}
