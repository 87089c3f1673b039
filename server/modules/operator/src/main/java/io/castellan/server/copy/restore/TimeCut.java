package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Finds where a partition ends for {@code --until}. It sees the records in the order of their
 * offsets. Their timestamps come from the producers' clocks, so they need not be in order.
 *
 * <p>The partition ends before its first later record. But a record that is dated after the end of
 * the backup that has it comes from a wrong clock, and says nothing about the time. Where the
 * records leave the end in doubt, there is a second answer, and the operator chooses.
 */
final class TimeCut {
  /** Clocks that work, batches and retries put timestamps out of order by less than this. */
  private static final long USUAL_DISORDER_MS = 5_000;

  private static final long NONE = Long.MAX_VALUE;

  private final long untilMs;

  /** The first record that is not earlier, behind the last earlier one that counts. */
  private long first = NONE;

  private boolean isFirstUndated;

  /** The timestamp of the first credible later record. No record behind it moves {@link #first}. */
  private long blockedAtMs = NONE;

  /** The end that leaves the fewest records on the wrong side, and its lead over {@link #first}. */
  private long best = NONE;

  private long bestLead;
  private long lead;
  private long earlierBehind;
  private boolean isFarOutOfOrder;

  /** Whether a backup that had ended by that time has the record at {@link #first}. */
  private boolean contradictsBackup;

  TimeCut(long untilMs) {
    this.untilMs = untilMs;
  }

  boolean needsBatches(Extent extent) {
    boolean isAllLater = extent.minTimestamp() > untilMs;
    return extent.maxTimestamp() > untilMs && (!isAllLater || blockedAtMs == NONE || best == NONE);
  }

  /** Takes the time by which its backup had read it, or 0 if that is unknown. */
  void onExtent(Extent extent, OffsetRange range, @Nullable ByteBuf batches, long readByMs)
      throws InvalidRecordException {
    if (batches != null) {
      ChunkBuilder.forEachTimestamp(
          batches, range, (offset, timestamp) -> onRecords(offset, timestamp, 1, readByMs));
    } else if (extent.records() > 0) {
      onRecords(range.from(), extent.maxTimestamp(), extent.records(), readByMs);
    }
  }

  private void onRecords(long offset, long timestamp, long count, long readByMs) {
    if (timestamp <= untilMs) {
      onEarlier(timestamp, count);
      return;
    }
    boolean isUndated = readByMs > 0 && timestamp > readByMs + USUAL_DISORDER_MS;
    boolean wasThere = readByMs > 0 && readByMs <= untilMs;
    if (first == NONE) {
      first = offset;
      isFirstUndated = isUndated;
      contradictsBackup = wasThere;
    }
    if (wasThere) {
      best = NONE;
    } else {
      best = Math.min(best, offset);
      lead -= isUndated ? 0 : count;
      blockedAtMs = isUndated || blockedAtMs != NONE ? blockedAtMs : timestamp;
    }
  }

  private void onEarlier(long timestamp, long count) {
    if (blockedAtMs == NONE) {
      first = NONE;
      best = NONE;
      return;
    }
    earlierBehind += count;
    isFarOutOfOrder |= blockedAtMs - timestamp > USUAL_DISORDER_MS;
    lead += count;
    if (lead > bestLead) {
      bestLead = lead;
      best = NONE;
    }
  }

  /** Returns the offset before which the partition ends, or the largest value. */
  long end(Rule rule) {
    return rule == Rule.BEST ? best : first;
  }

  /** Returns how many earlier records are behind {@code Rule.FIRST}'s end. */
  long earlierBehind() {
    return earlierBehind;
  }

  /** Returns why the operator must choose a rule, or null. */
  @Nullable String doubt() {
    if (first == NONE) {
      return null;
    } else if (contradictsBackup) {
      return "has a later timestamp at offset %d, although a backup had that record before that time"
          .formatted(first);
    } else if (isFarOutOfOrder && bestLead > 0) {
      return "has a later timestamp at offset %d, with %s behind it"
          .formatted(first, count(earlierBehind, "earlier record"));
    }
    return isFirstUndated
        ? "has a timestamp from the future at offset %d, so that record may be earlier or later"
            .formatted(first)
        : null;
  }

  /** The values of {@code --cut}. */
  enum Rule {
    FIRST,
    BEST
  }
}
