package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.message.Message;
import io.castellan.server.logs.RecordLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Reads messages from a shard's log, through a cache of the blocks that were written or read last.
 *
 * <p>Owned by the shard's lane. Only {@link #readBlocks} runs on the log's reader threads, and it
 * does not touch the cache. The cache may hold uncommitted blocks, so it ends with its leader.
 */
final class BodyReader {
  private static final long CACHE_BYTES = Math.min(2 << 20, Runtime.getRuntime().maxMemory() / 256);
  private static final int ENTRY_BYTES = 100;
  private static final int READ_AHEAD_BYTES = 3 * Block.TARGET_BYTES;

  /** A message that an event waits for. */
  record Read(long location, Consumer<Message> then) {}

  private final RecordLog log;
  private final Executor lane;
  private final LinkedHashMap<Long, byte[]> cache = new LinkedHashMap<>();
  private long cachedBytes;

  BodyReader(RecordLog log, Executor lane) {
    this.log = log;
    this.lane = lane;
  }

  void cache(RecordLog.Entry block) {
    byte[] bytes = requireNonNull(block.value());
    // A salvaged block may lack a message. It is not cached, because only a read from the log
    // reports that to the committer; a read from the cache would throw on the lane.
    if (bytes.length < CACHE_BYTES / 2
        && !Block.isSalvaged(bytes)
        && cache.putIfAbsent(block.offset(), bytes) == null) {
      cachedBytes += bytes.length + ENTRY_BYTES;
    }
    for (Iterator<byte[]> oldest = cache.values().iterator();
        cachedBytes > CACHE_BYTES;
        oldest.remove()) {
      cachedBytes -= oldest.next().length + ENTRY_BYTES;
    }
  }

  void clear() {
    cache.clear();
    cachedBytes = 0;
  }

  /** Serves the reads that the cache can, and returns the others. */
  List<Read> readCached(List<Read> reads) {
    List<Read> missing = new ArrayList<>(0);
    for (Read read : reads) {
      byte[] block = cache.get(Block.offset(read.location));
      if (block == null) {
        missing.add(read);
      } else {
        read.then.accept(Block.message(block, read.location));
      }
    }
    return missing;
  }

  /** Serves reads from the committed log, whose callbacks then run on the lane. */
  CompletableFuture<Void> read(List<Read> reads, long committedOffset) {
    List<Read> ordered = reads.stream().sorted(Comparator.comparingLong(Read::location)).toList();
    Message[] messages = new Message[ordered.size()];
    // Invariant: a read completes with all of its messages or fails. No start has verified the
    // blocks that a snapshot covers, so this may be the first to find their damage.
    return CompletableFuture.supplyAsync(
            () -> readBlocks(ordered, messages, committedOffset), log.reader())
        .thenAcceptAsync(
            last -> {
              last.forEach(this::cache);
              for (int i = 0; i < messages.length; i++) {
                ordered.get(i).then.accept(messages[i]);
              }
            },
            lane);
  }

  /** Returns the blocks of the last read, in which the queue probably goes on. */
  private List<RecordLog.Entry> readBlocks(
      List<Read> reads, Message[] messages, long committedOffset) {
    List<RecordLog.Entry> blocks = List.of();
    for (int i = 0; i < messages.length; i++) {
      long location = reads.get(i).location;
      long offset = Block.offset(location);
      if (blocks.isEmpty() || offset > blocks.get(blocks.size() - 1).offset()) {
        try {
          int maxBytes = isSparse(reads, i, blocks) ? 1 : READ_AHEAD_BYTES;
          blocks = log.read(offset, committedOffset, maxBytes);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      messages[i] =
          i > 0 && reads.get(i - 1).location == location
              ? messages[i - 1]
              : Block.message(
                  requireNonNull(blocks.get((int) (offset - blocks.get(0).offset())).value()),
                  location);
    }
    return blocks;
  }

  /**
   * Returns whether reading ahead would not reach the next message, as when the backlogs of many
   * queues are interleaved. The blocks that were just read suggest the size of those in between.
   */
  private static boolean isSparse(List<Read> reads, int index, List<RecordLog.Entry> justRead) {
    if (justRead.isEmpty()) {
      return false;
    }
    int later = Math.min(index + 1, reads.size() - 1);
    long distance =
        Block.offset(reads.get(later).location) - Block.offset(reads.get(later - 1).location);
    return distance * requireNonNull(justRead.get(0).value()).length >= READ_AHEAD_BYTES;
  }
}
