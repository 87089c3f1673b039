package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.SliceSource;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.tier.layout.RemoteSlice;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/**
 * Batches in the cache of downloads. Their CRCs were just checked, so they are in the page cache.
 */
record RemoteSliceSource(RemoteSlice slice, List<AbortedTxn> aborted) implements SliceSource {
  @Override
  public FileChannel channel() {
    return slice.channel();
  }

  @Override
  public Path path() {
    return slice.path();
  }

  @Override
  public boolean retain() {
    slice.retain();
    return true;
  }

  @Override
  public void release() {
    slice.release();
  }

  @Override
  public List<AbortedTxn> abortedTxns(long fetchOffset, int endPosition) {
    return aborted;
  }

  @Override
  public boolean hasLaterSegment(FetchIsolation isolation) {
    return true;
  }

  @Override
  public boolean isCached(int position, int size) {
    return true;
  }

  @Override
  public boolean isRecentlyWritten(int position) {
    return false;
  }

  @Override
  public boolean loadIntoPageCache(int position, int size) {
    return true;
  }

  @Override
  public void readAhead(int position, int size) {
    // The cache reads ahead by itself.
  }
}
