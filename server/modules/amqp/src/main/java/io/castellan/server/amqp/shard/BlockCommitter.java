package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.message.Message;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends a leader's blocks, and runs what depends on each once it is committed, in order. The
 * messages that those actions need are read in between.
 *
 * <p>Invariant: an action runs only after its own block and all earlier ones are committed, and
 * none runs once the leader has stopped. Confirms and deliveries leave only through such actions.
 * Owned by the shard's lane.
 */
final class BlockCommitter {
  /** A block, or none if nothing had to be stored, with what waits for it and all before it. */
  private static final class Batch {
    List<BodyReader.Read> reads = new ArrayList<>();
    final List<Runnable> actions = new ArrayList<>();
    long endOffset;
    long sealedMs;
    boolean committed;
  }

  interface FailureListener {
    /** Ends the leadership. After damage, the store may have messages that the log has lost. */
    void onFailure(String reason, boolean damaged);
  }

  private final RecordLog log;
  private final LeaderClock clock;
  private final Lane lane;
  private final ShardStore store;
  private final FailureListener listener;
  private final Block.Writer writer;
  private final BodyReader bodies;
  private final Deque<Batch> batches = new ArrayDeque<>();
  private final List<CompletableFuture<Message>> fetches = new ArrayList<>();
  private Batch open = new Batch();
  private boolean reading;
  private boolean stopped;

  BlockCommitter(
      RecordLog log, LeaderClock clock, Lane lane, ShardStore store, FailureListener listener) {
    this.log = log;
    this.clock = clock;
    this.lane = lane;
    this.store = store;
    this.listener = listener;
    this.writer = new Block.Writer(store.endOffset());
    this.bodies = new BodyReader(log, lane);
  }

  Block.Writer writer() {
    return writer;
  }

  /** Reads a message before the actions that are added from now on. */
  void read(long location, Consumer<Message> then) {
    open.reads.add(new BodyReader.Read(location, then));
  }

  /** Like {@link #read}, for a caller that must also learn that the leader has stopped. */
  CompletableFuture<Message> fetch(long location) {
    CompletableFuture<Message> result = new CompletableFuture<>();
    fetches.add(result);
    read(
        location,
        message -> {
          result.complete(message);
          fetches.removeIf(CompletableFuture::isDone);
        });
    return result;
  }

  void afterCommit(Runnable action) {
    open.actions.add(action);
  }

  void seal() {
    if (stopped || (writer.isEmpty() && open.actions.isEmpty() && open.reads.isEmpty())) {
      return;
    }
    Batch batch = open;
    open = new Batch();
    batch.sealedMs = lane.clock().monotonicMs();
    batches.add(batch);
    if (writer.isEmpty()) {
      // With nothing to append, the batch only waits for those before it. That does not prove that
      // this node still leads; a caller that needs the proof forces a block with Writer.begin.
      batch.endOffset = writer.offset();
      onAppended(batch, true);
      return;
    }
    // Invariant: the last block has the time, and it is not deleted before the messages are.
    if (store.hasMessages()) {
      store.time(clock.nowMs());
      writer.time(store.timeMs());
    }
    RecordLog.Entry block = writer.seal();
    batch.endOffset = writer.offset();
    store.onBlock(block, clock.epoch);
    bodies.cache(block);
    log.append(clock.epoch, List.of(block), ok -> lane.executeInline(() -> onAppended(batch, ok)));
  }

  private void onAppended(Batch batch, boolean ok) {
    batch.committed = ok;
    if (ok) {
      release();
    } else {
      fail(
          "an append failed: the leader has changed, too few replicas are in sync, or the disk is full",
          false);
    }
  }

  /** Fails in a task of its own, because the store must not be rolled back within an operation. */
  void fail(String reason, boolean damaged) {
    lane.execute(() -> {
      if (!stopped) {
        listener.onFailure(reason, damaged);
      }
    });
  }

  private void release() {
    while (!stopped && !reading && !batches.isEmpty() && batches.getFirst().committed) {
      Batch batch = batches.getFirst();
      store.commit(batch.endOffset);
      List<BodyReader.Read> missing = bodies.readCached(batch.reads);
      batch.reads = List.of();
      if (missing.isEmpty()) {
        batches.removeFirst().actions.forEach(Runnable::run);
      } else {
        // Later batches wait for this read. That keeps the deliveries in order, and keeps a later
        // action of the cleaner from deleting the blocks that are being read.
        reading = true;
        bodies
            .read(missing, batch.endOffset)
            .whenCompleteAsync((_, failure) -> onRead(failure), lane);
      }
    }
  }

  private void onRead(@Nullable Throwable failure) {
    if (failure == null) {
      reading = false;
      release();
    } else {
      fail("a message cannot be read: " + failure.getMessage(), true);
    }
  }

  /** Returns the monotonic time before which all that was sealed has taken effect. */
  long committedMs() {
    return isIdle() ? lane.clock().monotonicMs() : batches.getFirst().sealedMs;
  }

  boolean isIdle() {
    return batches.isEmpty();
  }

  void clearCache() {
    bodies.clear();
  }

  void stop() {
    stopped = true;
    fetches.forEach(result -> result.completeExceptionally(new IOException("the leader stopped")));
  }
}
