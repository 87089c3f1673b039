package io.castellan.server.amqp.shard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.logs.ReplicaSnapshots;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a replica's store from time to time, so that a start replays only the tail of the log.
 *
 * <p>Invariant: no block is deleted because a snapshot covers it. A replay can therefore always
 * take a snapshot's place, and every doubt about one is settled that way.
 *
 * <p>Owned by the shard's lane, which never waits for the file.
 */
final class ShardSnapshotter {
  private static final Logger log = LoggerFactory.getLogger(ShardSnapshotter.class);

  /** A shorter log or tail is replayed too quickly to be worth a snapshot. */
  private static final long MIN_TAIL_BYTES = 1 << 20;

  private static final long BUSY_TAIL_BYTES = 16 << 20;

  /** What a snapshot leaves of the disk for acks and the cleaner. */
  private static final long SPARE_BYTES = 64 << 20;

  /** The figures of the store when it was as the file has it. */
  private record Saved(long endOffset, long appendedBytes, long indexBytes) {
    Saved(ShardStore store) {
      this(store.endOffset(), store.appendedBytes(), store.indexBytes());
    }
  }

  private final ShardId id;
  private final ReplicaSnapshots file;
  private final Executor reader;
  private final Executor lane;

  /**
   * The last use of the file, which the next one follows. Its result is false if a write failed.
   */
  private CompletableFuture<Boolean> lastUse = completedFuture(true);

  private @Nullable Saved saved;
  private boolean awaitsCommit;

  /** Whether the file may be loaded. Only its uses touch this, in their order. */
  private boolean trusted = true;

  ShardSnapshotter(ShardId id, ReplicaSnapshots file, Executor reader, Executor lane) {
    this.id = id;
    this.file = file;
    this.reader = reader;
    this.lane = lane;
  }

  /** Calls back on the lane with the snapshot's store, or with an empty one if it is unusable. */
  void load(long startOffset, StateBudget.Account account, Consumer<ShardStore> then) {
    CompletableFuture<@Nullable ShardStore> read =
        lastUse.thenApplyAsync(_ -> trusted ? read(startOffset, account) : null, reader);
    Runnable onRead =
        () -> {
          ShardStore store = read.join(); // A lack of heap stops the lane, as it does in a replay.
          saved = store == null ? null : new Saved(store);
          then.accept(store == null ? new ShardStore(startOffset, account) : store);
        };
    lastUse = read.thenApply(store -> true).whenComplete((_, failure) -> lane.execute(onRead));
  }

  private @Nullable ShardStore read(long startOffset, StateBudget.Account account) {
    try {
      ShardSnapshot.Decoder decoder = new ShardSnapshot.Decoder(startOffset, account);
      return file.read(decoder) ? decoder.finish() : null;
    } catch (IOException | RuntimeException e) {
      log.warn(
          "Cannot use the snapshot of a partition's AMQP queues, so its whole log is read. No action is needed partition={} reason={}",
          id,
          e.toString());
      deleteFile();
      return null;
    }
  }

  /**
   * Returns whether it is time for a snapshot. The tail grows with the index, so that snapshots add
   * a constant cost to each stored byte, however long the backlog is.
   *
   * @param quiet whether the log has stopped growing
   */
  boolean isDue(ShardStore store, boolean quiet, long diskFree) {
    long index = store.indexBytes();
    if (store.logBytes() < MIN_TAIL_BYTES || diskFree - SPARE_BYTES < index) {
      return false;
    }
    long tail = saved == null ? store.logBytes() : store.appendedBytes() - saved.appendedBytes;
    // One short entry can delete a queue with millions of messages.
    boolean shrunk = saved != null && saved.indexBytes > 2 * index + MIN_TAIL_BYTES;
    return shrunk
        || tail >= (quiet ? Math.max(MIN_TAIL_BYTES, index / 4) : Math.max(BUSY_TAIL_BYTES, index));
  }

  /**
   * Returns whether a snapshot is under way. Each keeps the old state of what changes meanwhile.
   */
  boolean isBusy() {
    return awaitsCommit || !lastUse.isDone();
  }

  boolean hasFailed() {
    return !lastUse.getNow(true);
  }

  /**
   * Takes a snapshot of a store that is between two blocks.
   *
   * @param afterCommit runs a task on the lane once those blocks are committed, or never
   */
  void save(ShardStore store, long logStartOffset, Executor afterCommit) {
    // Invariant: a snapshot never records a loss. The damaged block may yet be fetched again or
    // restored, and only a replay would find its messages.
    if (store.lastSalvagedOffset() >= logStartOffset) {
      return;
    }
    ShardSnapshot snapshot = store.snapshot();
    Saved taken = new Saved(store);
    awaitsCommit = true;
    // Invariant: the file has only committed blocks, because a loaded store cannot undo any.
    afterCommit.execute(() -> {
      awaitsCommit = false;
      saved = taken;
      lastUse =
          lastUse
              .thenApplyAsync(_ -> write(taken, snapshot), file.writer())
              .exceptionally(this::onWriteFailure);
    });
  }

  private boolean write(Saved taken, ShardSnapshot snapshot) {
    try {
      file.write(taken.endOffset, snapshot);
      trusted = true;
      return true;
    } catch (IOException e) {
      return onWriteFailure(e);
    }
  }

  private boolean onWriteFailure(Throwable failure) {
    log.warn(
        "Cannot write the snapshot of a partition's AMQP queues, so the next start may take longer partition={} reason={}",
        id,
        failure.toString());
    return false;
  }

  /** Gives up the snapshot that waits for the commit of a leader that has stopped. */
  void onStepDown() {
    awaitsCommit = false;
  }

  /** Deletes a snapshot that no longer saves any time. */
  void trim(ShardStore store) {
    if (saved != null
        && (store.logBytes() < MIN_TAIL_BYTES || store.oldest().firstOffset >= saved.endOffset)) {
      delete();
    }
  }

  /** Deletes a snapshot that disagrees with the log. In case that fails, it is not loaded again. */
  void distrust() {
    lastUse = lastUse.whenComplete((_, failure) -> trusted = false);
    if (saved != null) {
      delete();
    }
  }

  private void delete() {
    saved = null;
    lastUse = lastUse.whenCompleteAsync((_, failure) -> deleteFile(), file.writer());
  }

  private void deleteFile() {
    try {
      file.delete();
    } catch (IOException e) {
      log.debug("Cannot delete a snapshot partition={} reason={}", id, e.toString());
    }
  }

  /** Completes, on any thread, once the file is no longer in use. */
  CompletableFuture<Void> whenIdle() {
    return lastUse.handle((_, failure) -> null);
  }
}
