package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.kafka.protocol.schema.Streamable;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.netty.channel.DefaultFileRegion;

/**
 * A log slice as a Netty file region. It must be a {@link DefaultFileRegion}, because the native
 * transport uses sendfile only for those. The file belongs to the segment, so deallocating the
 * region releases the segment instead of closing the file.
 */
final class LogSliceFileRegion extends DefaultFileRegion implements Streamable {
  private final LogSegmentSlice slice;

  /** Creates a Netty file region for a log slice, and takes ownership of the slice. */
  LogSliceFileRegion(LogSegmentSlice slice) {
    super(slice.channel(), slice.position(), slice.sizeInBytes());
    this.slice = slice;
  }

  @Override
  public RecordsStream stream() {
    return ChunkedSegmentRangeSender.buffered(slice);
  }

  @Override
  protected void deallocate() {
    slice.release();
  }
}
