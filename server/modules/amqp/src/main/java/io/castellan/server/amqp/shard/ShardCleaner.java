package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the start of a leader's log. It deletes what no message needs, and copies the oldest
 * messages to the end, whether they are ready, held or dead, so that no queue can pin the disk.
 *
 * <p>Invariant: the log shrinks to twice its messages plus {@link #SLACK_BYTES}, and during a disk
 * alarm on any node to an eighth more than its messages.
 *
 * <p>Owned by the shard's lane. Only {@link #read} runs on the log's reader threads.
 */
final class ShardCleaner {
  private static final Logger logger = LoggerFactory.getLogger(ShardCleaner.class);

  private static final long SLACK_BYTES = 32 << 20;
  private static final int READ_BYTES = 1 << 20;

  /** A region with less than this in use is copied whatever the disk has left. */
  private static final long TINY_BYTES = 64 << 10;

  /** What larger copies leave of the disk for acks. */
  private static final long SPARE_BYTES = 4 << 20;

  /** During an alarm, copying must not outrun the deletion of files, here or on a follower. */
  private static final long ALARM_BYTES_PER_TICK = 4 << 20;

  /** The most that is copied during an alarm in order to free the dead start of one file. */
  private static final long ALARM_FILE_BYTES = 64 << 20;

  /**
   * Lets one shard of a node copy at a time during an alarm. A file is freed only when all of it is
   * copied, so several could fill the disk before any has freed something. Thread-safe.
   */
  static final class Turn {
    private static final long LEASE_MS = 3000;

    private @Nullable ShardCleaner holder;
    private long untilMs;

    synchronized boolean take(ShardCleaner cleaner, long nowMs) {
      boolean free = holder == null || holder.equals(cleaner) || nowMs >= untilMs;
      if (free) {
        holder = cleaner;
        untilMs = nowMs + LEASE_MS;
      }
      return free;
    }

    synchronized void end(ShardCleaner cleaner) {
      if (cleaner.equals(holder)) {
        holder = null;
      }
    }
  }

  private final RecordLog log;
  private final Lane lane;
  private final ShardStore store;
  private final BlockCommitter committer;
  private final Runnable seal;
  private final ShardHost host;
  private final Turn turn;
  private @Nullable Lease lease;
  private long startOffset;
  private boolean copying;
  private boolean stopped;

  /**
   * Whether the log may hold copies that are not fsynced. It starts as true, because an earlier
   * leader may have made some.
   */
  private boolean hasCopied = true;

  private long tickBytes;
  private long warnedOffset;

  /** Where the copying of the oldest region goes on. */
  private long copiedOffset;

  /** No replica appends any more to the large files before this offset. */
  private long rolledOffset;

  /** The bytes that were appended before that offset, or are copies. */
  private long rolledBytes;

  /**
   * Creates the cleaner of a leader.
   *
   * @param seal ends the leader's current block
   */
  ShardCleaner(
      RecordLog log,
      Lane lane,
      ShardStore store,
      BlockCommitter committer,
      Runnable seal,
      ShardHost host,
      Turn turn) {
    this.log = log;
    this.lane = lane;
    this.store = store;
    this.committer = committer;
    this.seal = seal;
    this.host = host;
    this.turn = turn;
    startOffset = store.startOffset();
  }

  /**
   * Runs a few times a second, with whether the replicas have {@linkplain RecordLog#roll rolled}.
   */
  void tick(boolean rolled) {
    tickBytes = 0;
    boolean grown =
        store.appendedBytes() - rolledBytes >= 2L * ShardStore.REGION_BYTES + store.liveBytes() / 4;
    if (rolled && (grown || (rolledOffset == 0 && host.isDiskLow()))) {
      seal.run();
      store.closeRegion();
      rolledOffset = store.endOffset();
      rolledBytes = store.appendedBytes();
    }
    run();
  }

  void run() {
    long needed = store.trim();
    if (needed > startOffset) {
      startOffset = needed;
      // Invariant: a replay from the new start knows every queue's name and every session's mark.
      store.carryOver(needed, committer.writer());
      if (hasCopied) {
        // The copies are fsynced before the originals are deleted. Otherwise a power cut could lose
        // a message that has been on disk for weeks.
        hasCopied = false;
        committer.afterCommit(log::flush);
      }
      // The store counts a region as unused as soon as its removals and copies are applied. A
      // failover may undo them until they are committed, and the next leader would need the region.
      committer.afterCommit(() -> log.deleteBefore(needed));
    }
    copyNext();
  }

  void stop() {
    stopped = true;
    release();
    turn.end(this);
  }

  private void copyNext() {
    long needed = Math.max(store.trim(), store.startOffset());
    LogRegion oldest = store.oldest();
    if (copying || !store.isOldestClosed()) {
      return;
    }
    long from = Math.max(copiedOffset, needed);
    // A block may be too large to copy, if it was written by a node with more memory. Such a block
    // is the last of its region, so those before it can still be copied.
    boolean fits = oldest.bytes <= host.memory().maxCopyBytes();
    long to = fits ? oldest.endOffset : oldest.endOffset - 1;
    if (!paysToCopy(oldest)) {
      turn.end(this);
    } else if (!fits && from >= to) {
      warnPinned(oldest);
    } else if (hasRoom(oldest.liveBytes)) {
      copying = true;
      committer.afterCommit(() -> readWithRoom(from, to, oldest));
    }
  }

  private void warnPinned(LogRegion region) {
    if (warnedOffset != region.endOffset) {
      warnedOffset = region.endOffset;
      logger.warn(
          "A message is too large for this node's memory to move, so the disk space after it cannot be freed. Consume or purge it, or start the node with {} queues={} bytes={}",
          MessageMemory.optionsFor(region.bytes),
          store.queuesBefore(region.endOffset),
          region.bytes);
    }
  }

  private void readWithRoom(long from, long to, LogRegion region) {
    if (to < region.endOffset || region.bytes <= 2L * ShardStore.REGION_BYTES) {
      log.reader().execute(() -> read(from, to, region));
    } else {
      // The blocks and the messages that are taken from them are in the heap together.
      lease = host.memory().writes.lease(2 * region.bytes);
      lease.then(log.reader(), () -> read(from, to, region));
    }
  }

  private void release() {
    if (lease != null) {
      lease.close();
      lease = null;
    }
  }

  private boolean paysToCopy(LogRegion oldest) {
    boolean alarm = host.isDiskLow();
    long live = store.liveBytes();
    if (oldest.firstOffset < rolledOffset
        && live < (alarm && oldest.firstOffset > 0 ? ALARM_FILE_BYTES : ShardStore.REGION_BYTES)) {
      return true;
    }
    // If nothing has been delivered or removed since the oldest region was written, copying it
    // frees nothing. The sizes below are estimates, and could have such a log copied for ever.
    if (oldest.firstOffset > Math.max(committer.writer().lastChangeOffset(), rolledOffset)) {
      return false;
    }
    return alarm
        ? store.garbageBytes() > live / 8 + ShardStore.REGION_BYTES
            || oldest.liveBytes < oldest.bytes / 8
        : store.garbageBytes() > live + SLACK_BYTES;
  }

  private boolean hasRoom(long bytes) {
    return bytes <= TINY_BYTES
        || (host.diskFree() - SPARE_BYTES > bytes
            && (!host.isDiskLow()
                || (tickBytes < ALARM_BYTES_PER_TICK
                    && turn.take(this, lane.clock().monotonicMs()))));
  }

  private void read(long from, long to, LogRegion region) {
    List<RecordLog.Entry> blocks;
    try {
      blocks = log.read(from, to, READ_BYTES);
    } catch (IOException e) {
      // The region was deleted meanwhile, or the broker has reported the disk's error.
      blocks = List.of();
    }
    List<RecordLog.Entry> read = blocks;
    lane.execute(() -> onRead(read, region));
  }

  private void onRead(List<RecordLog.Entry> blocks, LogRegion region) {
    copying = false;
    if (stopped || blocks.isEmpty()) {
      release();
      return;
    }
    List<Long> renumbered = store.queues().stream().filter(queue -> queue < 0).toList();
    long before = region.liveBytes;
    blocks.forEach(block -> copy(block, renumbered));
    committer.afterCommit(this::release);
    long copied = before - region.liveBytes;
    tickBytes += copied;
    rolledBytes += copied;
    host.onStored((int) copied);
    if (copiedOffset >= region.endOffset && region.liveBytes > 0) {
      // Invariant: no region is given up while the store has a message in it. A replay decides.
      committer.fail("messages before offset " + copiedOffset + " are damaged", true);
    } else {
      copyNext();
    }
  }

  private void copy(RecordLog.Entry block, List<Long> renumbered) {
    byte[] bytes = requireNonNull(block.value());
    Map<Long, Set<Block.Target>> live = new LinkedHashMap<>();
    Block.Visitor keep =
        (queue, stored) -> {
          // The message may have been acked or moved during the read, so the store decides now, on
          // the lane. The copy takes the current entry, whose flags replace the changes that will
          // be deleted with the old blocks.
          Entry entry = store.find(queue, stored.id());
          if (entry != null && entry.location() == stored.location()) {
            live.computeIfAbsent(entry.location(), location -> new LinkedHashSet<>())
                .add(new Block.Target(queue, entry));
          }
        };
    Block.read(
        block.offset(),
        bytes,
        (queue, stored) -> {
          keep.enqueue(queue, stored);
          renumbered.forEach(other -> keep.enqueue(other, stored));
        });
    Block.Writer writer = committer.writer();
    live.forEach((location, targets) -> {
      if (writer.isFull()) {
        seal.run();
      }
      hasCopied = true;
      long copy = writer.nextLocation();
      writer.enqueue(List.copyOf(targets), Block.message(bytes, location));
      targets.forEach(target -> store.move(target.queue(), target.entry(), copy));
    });
    copiedOffset = block.offset() + 1;
  }
}
