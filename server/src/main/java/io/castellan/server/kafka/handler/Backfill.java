package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.fetch.BackfillTurns;
import io.castellan.server.kafka.log.LogSlice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What of one answer has come from the disk. Owned by the lane that brings it.
 *
 * <p>Where it is in nobody's way it is to be fast. A client asks for more when it has done with an
 * answer, so that disk, network and client would work one after the other: therefore what it will
 * ask for next is read while this is on its way. Beside readers that keep up it is to be modest: it
 * leaves by {@linkplain BackfillTurns turns}, and nothing is read ahead. That was tried: a quarter
 * more speed, and a machine with a quota of processor time was stopped for 10 ms in every 100.
 */
final class Backfill implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Backfill.class);

  /** So much is sent in less time than it takes to wait for a turn. */
  private static final int LITTLE_BYTES = 16 * 1024;

  private final @Nullable Executor turns;
  private final boolean readsAhead;
  private final List<LogSlice> held = new ArrayList<>();

  private Backfill(@Nullable Executor turns, boolean readsAhead) {
    this.turns = turns;
    this.readsAhead = readsAhead;
  }

  /**
   * As it suits an event loop at the moment; on that loop.
   *
   * @param forFollower who takes no turns: records are not safe until it has them, producers wait
   *     for its other partitions, and it has a throttle of its own
   */
  static Backfill on(BackfillTurns turns, boolean forFollower) {
    boolean modest = turns.areTaken();
    return new Backfill(modest && !forFollower ? turns : null, !modest);
  }

  /** The records of a slice that has just been brought from the disk, which take it over. */
  RecordsPayload take(LogSlice slice) {
    if (readsAhead) {
      held.add(slice.retainedPart(0, slice.sizeInBytes()));
    }
    return turns != null && slice.sizeInBytes() > LITTLE_BYTES
        ? SliceStream.byTurns(slice, turns)
        : new SliceRecords(slice);
  }

  /** Waits for the disk to bring what follows each of them. */
  void readAhead() {
    for (LogSlice slice : held) {
      try {
        slice.readAhead();
      } catch (IOException | RuntimeException e) {
        // Whoever asks for it will be told, and the operator then.
        log.debug("not read ahead after={} reason={}", slice, e.toString());
      }
    }
  }

  @Override
  public void close() {
    held.forEach(LogSlice::release);
  }
}
