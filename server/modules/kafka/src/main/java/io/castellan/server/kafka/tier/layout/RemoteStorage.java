package io.castellan.server.kafka.tier.layout;

import com.github.luben.zstd.ZstdException;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.AbortedTxnIndex;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Uploads and reads remote segments. Thread-safe. Every call may block on the store or the disk,
 * and must not be interrupted.
 *
 * <p>A missing or damaged object is an {@link IOException} for the call that needs it, and what was
 * damaged is downloaded again by the next call.
 */
public final class RemoteStorage implements AutoCloseable {
  /** Large enough to amortize a request, small enough for a quick first read. */
  private static final int BLOCK_BYTES = 4 << 20;

  private final Executor downloads;
  private final ObjectStore store;
  private final LayoutConfig config;
  private final ObjectKeys keys;
  private final StoreInventory inventory;
  private final DiskCache blocks;
  private final DiskCache indexes;
  private final SegmentCache cache;
  private final SegmentUploader uploader;
  private final SegmentReader reader;

  /**
   * Takes over a store, and deletes the cached files of an earlier run.
   *
   * @param settings the {@code rsm.config.*} keys without that prefix
   * @param cacheDirectories returns those on working disks, of which the first is used unless
   *     {@code fetch.chunk.cache.path} is set
   * @param indexCacheBytes the bound on the cached indexes
   * @throws ConfigException if a setting is invalid
   */
  public RemoteStorage(
      ObjectStore store,
      Map<String, String> settings,
      Supplier<List<Path>> cacheDirectories,
      long indexCacheBytes) {
    this(store, settings, cacheDirectories, indexCacheBytes, BLOCK_BYTES, new ReadAheadPool());
  }

  RemoteStorage(
      ObjectStore store,
      Map<String, String> settings,
      Supplier<List<Path>> cacheDirectories,
      long indexCacheBytes,
      int blockBytes,
      Executor downloads) {
    this.store = store;
    this.downloads = downloads;
    config = new LayoutConfig(settings);
    keys = new ObjectKeys(config.keyPrefix);
    inventory = new StoreInventory(store, keys);
    Path chosen = config.cachePath;
    CacheDirectory directory =
        new CacheDirectory(chosen == null ? cacheDirectories : () -> List.of(chosen));
    directory.clear();
    blocks =
        new DiskCache(
            directory,
            directory::isNearlyFull,
            downloads,
            "rsm.config.fetch.chunk.cache.size",
            config.cacheBytes);
    indexes =
        new DiskCache(
            directory,
            directory::isNearlyFull,
            downloads,
            "remote.log.index.file.cache.total.size.bytes",
            indexCacheBytes);
    ManifestCache manifests = new ManifestCache(store, keys, config.keyRing, downloads);
    cache = new SegmentCache(store, blockBytes, manifests, blocks, indexes);
    uploader = new SegmentUploader(store, config, keys, directory);
    reader =
        new SegmentReader(cache, new ReadAhead(cache, config.readAheadBytes, config.cacheBytes));
  }

  /**
   * Checks the settings other than the store's {@code storage.*}, and returns those without effect.
   *
   * @throws ConfigException if one is invalid
   */
  public static List<String> check(Map<String, String> settings) {
    return new LayoutConfig(settings).ignoredKeys();
  }

  public void setIndexCacheBytes(long bytes) {
    indexes.setCapacity(bytes);
  }

  /**
   * Uploads a segment. After a failure the caller must delete it.
   *
   * @return the custom metadata to record with the segment, or null if there is none
   */
  public @Nullable Bytes copy(RemoteSegment segment, SegmentData data, UploadThrottle throttle)
      throws IOException {
    try {
      long storedBytes = uploader.upload(segment, data, throttle);
      return keys.customMetadata(config.customFields, segment, storedBytes);
    } catch (GeneralSecurityException | ZstdException | StorageException e) {
      throw new IOException("Cannot encode segment " + segment.id() + ": " + e.getMessage(), e);
    }
  }

  public StoreInventory inventory() {
    return inventory;
  }

  /** Returns false if the operator has accepted that the store lacks the recorded segments. */
  public boolean checksHistory() {
    return !config.ignoresHistory;
  }

  /** Returns true if the operator vouches that segments without metadata are this cluster's. */
  public boolean rebuildsMetadata() {
    return config.rebuildsMetadata;
  }

  /**
   * Reads whole batches, starting with the first whose last offset is at least {@code offset}. The
   * result may end before {@code maxBytes}, where a cached file does.
   *
   * @param minOneBatch whether to return the first batch even if it exceeds {@code maxBytes}
   * @param maxOffset no batch with this or a higher offset is returned
   * @param following the next segments in order, for read-ahead; at most 64 are used
   */
  public RemoteRead read(
      RemoteSegment segment,
      long offset,
      int maxBytes,
      boolean minOneBatch,
      long maxOffset,
      Iterable<RemoteSegment> following)
      throws IOException {
    return reader.read(segment, offset, maxBytes, minOneBatch, maxOffset, following);
  }

  /** Returns the first record at or above an offset with at least this timestamp, or null. */
  public @Nullable TimestampAndOffset findTimestamp(
      RemoteSegment segment, long timestamp, long fromOffset) throws IOException {
    return reader.findTimestamp(segment, timestamp, fromOffset);
  }

  /** Returns the transactions whose abort markers are in a segment, in marker order. */
  public List<AbortedTxn> abortedTxns(RemoteSegment segment) throws IOException {
    if (segment.txnIndexEmpty()) {
      return List.of();
    }
    SegmentCache.Segment objects = cache.get(segment);
    ByteBuffer index = readIndex(objects, IndexType.TRANSACTION);
    List<AbortedTxn> txns = AbortedTxnIndex.decode(index);
    if (txns == null
        || index.hasRemaining()
        || (!txns.isEmpty()
            && (txns.get(0).lastOffset() < segment.startOffset()
                || txns.get(txns.size() - 1).lastOffset() > segment.endOffset()))) {
      throw objects.damaged(IndexType.TRANSACTION, "has an invalid entry");
    }
    return txns;
  }

  /** Returns the snapshot file of the producers' state at the segment's end. */
  public byte[] producerSnapshot(RemoteSegment segment) throws IOException {
    return readOnce(segment, IndexType.PRODUCER_SNAPSHOT);
  }

  /** Returns the leader epoch checkpoint file up to the segment's end. */
  public byte[] leaderEpochs(RemoteSegment segment) throws IOException {
    return readOnce(segment, IndexType.LEADER_EPOCH);
  }

  /** The caller parses the result, and so only the caller could tell that it is damaged. */
  private byte[] readOnce(RemoteSegment segment, IndexType type) throws IOException {
    SegmentCache.Segment objects = cache.get(segment);
    try {
      return readIndex(objects, type).array();
    } finally {
      objects.discardIndex(type);
    }
  }

  private static ByteBuffer readIndex(SegmentCache.Segment segment, IndexType type)
      throws IOException {
    try (DiskCache.Handle index = segment.openIndex(type)) {
      return index == null ? ByteBuffer.allocate(0) : index.read(0, index.size());
    }
  }

  /** Closes the store and deletes the cached files. Slices stay readable until released. */
  @Override
  public void close() {
    blocks.close();
    indexes.close();
    store.close();
    if (downloads instanceof ReadAheadPool pool) {
      pool.awaitIdle();
    }
  }
}
