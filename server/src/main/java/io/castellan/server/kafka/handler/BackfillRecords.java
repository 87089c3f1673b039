package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSlice;
import java.util.concurrent.Executor;

/** Records from the disk that leave in parts, each when it has its turn. */
final class BackfillRecords implements RecordsPayload {
  /** So much is sent in less time than it takes to wait for a turn. */
  private static final int LITTLE_BYTES = 16 * 1024;

  private final LogSlice slice;
  private final Executor turns;

  /**
   * Takes over the slice.
   *
   * @param turns those of the event loop that will send it
   */
  BackfillRecords(LogSlice slice, Executor turns) {
    this.slice = slice;
    this.turns = turns;
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    return slice.sizeInBytes() > LITTLE_BYTES
        ? SliceStream.byTurns(slice, turns)
        : new SliceRecords(slice).transfer(frameBytes);
  }

  @Override
  public void release() {
    slice.release();
  }
}
