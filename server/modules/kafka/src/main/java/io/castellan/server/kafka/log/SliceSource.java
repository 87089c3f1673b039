package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.AbortedTxn;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** The file that a {@link LogSegmentSlice} is a range of: a local segment, or a download. */
public interface SliceSource {
  FileChannel channel();

  Path path();

  /** Adds a reference, unless the last one has been released. */
  boolean retain();

  void release();

  /** Returns the aborted transactions that overlap the batches from an offset to a position. */
  List<AbortedTxn> abortedTxns(long fetchOffset, int endPosition);

  /** Returns true if records that are readable at this isolation level follow in another file. */
  boolean hasLaterSegment(FetchIsolation isolation);

  /** Returns true if the range is probably in the page cache. */
  boolean isCached(int position, int size);

  /** Returns true if the records at the position were appended very recently. */
  boolean isRecentlyWritten(int position);

  /** Loads a range into the page cache, and returns true if all or most of it was there. */
  boolean loadIntoPageCache(int position, int size);

  /** Prefetches up to {@code size} bytes into the page cache. */
  void readAhead(int position, int size) throws IOException;
}
