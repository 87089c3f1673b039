package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.fetch.BackfillTurns;
import io.castellan.server.kafka.log.LogSlice;

/**
 * Records that had to be brought from the disk. They leave as any others, unless their event loop
 * has readers that keep up: then in parts, by {@linkplain BackfillTurns turns}.
 */
final class BackfillRecords implements RecordsPayload {
  /** So much is sent in less time than it takes to wait for a turn. */
  private static final int LITTLE_BYTES = 16 * 1024;

  private final LogSlice slice;
  private final BackfillTurns turns;

  /**
   * Takes over the slice.
   *
   * @param turns those of the event loop that will send it
   */
  BackfillRecords(LogSlice slice, BackfillTurns turns) {
    this.slice = slice;
    this.turns = turns;
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    return slice.sizeInBytes() > LITTLE_BYTES && turns.areTaken()
        ? SliceStream.byTurns(slice, turns)
        : new SliceRecords(slice).transfer(frameBytes);
  }

  @Override
  public void release() {
    slice.release();
  }
}
