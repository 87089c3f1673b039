package io.castellan.server.copy.core;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.core.LiveKeys.KeyAt;
import java.util.ArrayDeque;
import java.util.function.LongFunction;

/**
 * Finds out whether the copy of a compacted partition has missed a tombstone. The cleaner removes
 * only a record that has a successor. So if the source lacks a record of the copy, and neither log
 * has a later one with its key, that successor was a tombstone which has expired.
 */
public final class StaleKeys {
  private StaleKeys() {}

  /** Some records of a log, and its last stable offset when they were read. */
  public record LogPage(Chunk chunk, long stable) {}

  /** A log, with its range before the first read. It may grow and be cleaned meanwhile. */
  public record PagedLog(OffsetRange range, LongFunction<LogPage> pages) {}

  /** Reads both logs side by side: once, unless the source lacks records of more keys than fit. */
  public static boolean exist(PagedLog copy, PagedLog source, int maxKeys)
      throws InvalidRecordException {
    long end = copy.range.to();
    for (long from = copy.range.from(); from < end; ) {
      int room = (int) Math.min(maxKeys, end - from);
      var suspects = new LiveKeys(room);
      var copied = new KeyCursor(copy, from);
      var original = new KeyCursor(source, from);
      from = end;
      while (copied.hasNext()) {
        KeyAt key = copied.keys.remove();
        boolean isSuspect = key.isLive() && key.offset() < end;
        while (original.hasNext() && original.keys.element().offset() <= key.offset()) {
          KeyAt kept = original.keys.remove();
          suspects.remove(kept);
          isSuspect &= kept.offset() != key.offset();
        }
        if (isSuspect && room > 0) {
          room -= suspects.put(key) ? 1 : 0;
        } else {
          suspects.remove(key);
          from = isSuspect ? Math.min(from, key.offset()) : from;
        }
      }
      while (!suspects.isEmpty() && original.hasNext()) {
        original.keys.forEach(suspects::remove);
        original.keys.clear();
      }
      if (!suspects.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static final class KeyCursor {
    final ArrayDeque<KeyAt> keys = new ArrayDeque<>();
    private final PagedLog log;
    private long next;
    private long end;

    KeyCursor(PagedLog log, long from) {
      this.log = log;
      next = Math.max(from, log.range.from());
      end = log.range.to();
    }

    boolean hasNext() throws InvalidRecordException {
      while (keys.isEmpty() && next < end) {
        LogPage page = log.pages.apply(next);
        LiveKeys.forEachKey(page.chunk.batches(), keys::add);
        next = page.chunk.to();
        end = Math.max(end, page.stable);
      }
      return !keys.isEmpty();
    }
  }
}
