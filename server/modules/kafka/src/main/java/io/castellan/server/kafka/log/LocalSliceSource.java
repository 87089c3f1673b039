package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.PageCacheEstimator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** A local segment, as one view of its log sees it. */
record LocalSliceSource(LogView view, LogSegment segment) implements SliceSource {
  @Override
  public FileChannel channel() {
    return segment.channel();
  }

  @Override
  public Path path() {
    return segment.path();
  }

  @Override
  public boolean retain() {
    return segment.retain();
  }

  @Override
  public void release() {
    segment.release();
  }

  @Override
  public List<AbortedTxn> abortedTxns(long fetchOffset, int endPosition) {
    int index = view.floorIndex(segment.baseOffset());
    return view.abortedTxns(index, fetchOffset, view.upperBound(index, endPosition));
  }

  @Override
  public boolean hasLaterSegment(FetchIsolation isolation) {
    return view.isInLaterSegment(view.maxReadOffset(isolation), segment.baseOffset());
  }

  @Override
  public boolean isCached(int position, int size) {
    return segment.isCached(position, size, view.visibleBytes(segment));
  }

  @Override
  public boolean isRecentlyWritten(int position) {
    return segment.pageCache().isRecentlyWritten(position, segment.sizeInBytes());
  }

  @Override
  public boolean loadIntoPageCache(int position, int size) {
    return segment.loadIntoPageCache(position, size, view.visibleBytes(segment));
  }

  @Override
  public void readAhead(int position, int size) throws IOException {
    PageCacheEstimator.readAhead(
        channel(), position, Math.min(size, segment.sizeInBytes() - position));
  }
}
