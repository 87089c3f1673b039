package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of a Fetch response, sent directly from the segment file with sendfile. Small
 * payloads are copied into the response buffer instead. The response then takes one system call and
 * one packet rather than three, so the client wakes up only once.
 */
public final class ZeroCopyFetchRecords implements RecordsPayload {
  private static final Logger log = LoggerFactory.getLogger(ZeroCopyFetchRecords.class);

  private final LogSegmentSlice slice;

  /** Creates the records of a Fetch response from a log slice, and takes ownership of the slice. */
  public ZeroCopyFetchRecords(LogSegmentSlice slice) {
    this.slice = slice;
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    return new LogSliceFileRegion(slice);
  }

  @Override
  public boolean copyTo(ByteBuf frame) {
    int start = frame.writerIndex();
    try {
      slice.readInto(frame, 0, slice.sizeInBytes());
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      log.warn(
          "Failed to buffer records for a fetch response; sending them directly from the segment"
              + " file instead segment=[{}] reason={}",
          slice,
          e.toString());
      frame.writerIndex(start);
      return false;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
