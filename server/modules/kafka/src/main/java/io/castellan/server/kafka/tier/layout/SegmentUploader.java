package io.castellan.server.kafka.tier.layout;

import com.github.luben.zstd.Zstd;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.KeyRing;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import io.castellan.server.storage.NativeLibraries;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Writes a segment's objects. Thread-safe. */
final class SegmentUploader {
  private static final long CANCEL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ObjectStore store;
  private final LayoutConfig config;
  private final ObjectKeys keys;
  private final CacheDirectory directory;

  /** The time at which the configured upload rate allows the next byte. Guarded by this. */
  private long nextSendNanos = System.nanoTime();

  SegmentUploader(
      ObjectStore store, LayoutConfig config, ObjectKeys keys, CacheDirectory directory) {
    this.store = store;
    this.config = config;
    this.keys = keys;
    this.directory = directory;
  }

  /** Uploads the objects, the manifest last, and returns their total size. */
  long upload(RemoteSegment segment, SegmentData data, UploadThrottle callerThrottle)
      throws IOException, GeneralSecurityException {
    if (data.logBytes() != segment.sizeBytes()) {
      throw new IllegalArgumentException("The log's size differs from that of " + segment);
    }
    String stem = keys.stem(segment);
    UploadThrottle throttle = withRateLimit(callerThrottle);
    KeyRing ring = config.keyRing;
    DataKey key = null;
    KeyRing.Wrapped wrapped = null;
    if (ring != null) {
      key = DataKey.generate();
      wrapped = ring.wrap(key);
    }
    boolean compress = shouldCompress(data);
    ChunkIndex chunks;
    if (compress || key != null) {
      chunks = putTransformed(stem + ObjectKeys.LOG, data, compress, key, throttle);
    } else {
      store.put(stem + ObjectKeys.LOG, data.log(), 0, data.logBytes(), throttle);
      chunks = ChunkIndex.fixed(config.chunkBytes, data.logBytes(), 0);
    }

    Map<IndexType, Manifest.Range> ranges = new EnumMap<>(IndexType.class);
    ByteArrayOutputStream indexes = new ByteArrayOutputStream();
    for (IndexType type : IndexType.values()) {
      byte[] index = data.index(type);
      if (index != null) {
        byte[] stored = key == null || index.length == 0 ? index : key.encrypt(index);
        CRC32C checksum = new CRC32C();
        checksum.update(stored);
        ranges.put(type, new Manifest.Range(indexes.size(), stored.length, checksum.getValue()));
        indexes.write(stored);
      }
    }
    store.put(stem + ObjectKeys.INDEXES, indexes.toByteArray(), throttle);

    byte[] manifest = new Manifest(chunks, ranges, compress, wrapped).toJson(segment);
    store.put(stem + ObjectKeys.MANIFEST, manifest, throttle);
    return chunks.position(chunks.count()) + indexes.size() + manifest.length;
  }

  private boolean shouldCompress(SegmentData data) throws IOException {
    int count = ChunkIndex.count(config.chunkBytes, data.logBytes());
    if (!config.compression || count == 0 || count > ChunkIndex.MAX_VARIABLE_CHUNKS) {
      return false;
    }
    if (!config.compressionHeuristic) {
      return true;
    }
    byte[] header =
        FileRanges.read(data.log(), 0, Math.min(data.logBytes(), RecordBatch.HEADER_SIZE));
    return !Records.beginsCompressed(Unpooled.wrappedBuffer(header));
  }

  /** The store needs an object's size first and may send it twice, so it goes through a file. */
  private ChunkIndex putTransformed(
      String objectKey,
      SegmentData data,
      boolean compress,
      @Nullable DataKey key,
      UploadThrottle throttle)
      throws IOException, GeneralSecurityException {
    ChunkIndex fixed = ChunkIndex.fixed(config.chunkBytes, data.logBytes(), DataKey.OVERHEAD);
    int[] sizes = new int[compress ? fixed.count() : 0];
    try (FileChannel file =
        FileChannel.open(
            directory.createFile(),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      for (int i = 0; i < fixed.count(); i++) {
        throttle.acquire(0);
        byte[] chunk = FileRanges.read(data.log(), i * config.chunkBytes, fixed.originalSize(i));
        if (compress) {
          NativeLibraries.requireZstd();
          chunk = Zstd.compress(chunk);
        }
        if (key != null) {
          chunk = key.encrypt(chunk);
        }
        if (compress) {
          sizes[i] = chunk.length;
        }
        FileRanges.append(file, chunk, 0, chunk.length);
      }
      store.put(objectKey, file, 0, file.size(), throttle);
    }
    return compress ? ChunkIndex.variable(config.chunkBytes, data.logBytes(), sizes) : fixed;
  }

  private UploadThrottle withRateLimit(UploadThrottle throttle) {
    if (config.uploadBytesPerSecond == 0) {
      return throttle;
    }
    return bytes -> {
      throttle.acquire(bytes);
      while (bytes > 0 && !tryAcquire(bytes)) {
        throttle.acquire(0);
      }
    };
  }

  /** Takes bytes from the rate limit, or waits for a short time and returns false. */
  private synchronized boolean tryAcquire(int bytes) throws InterruptedIOException {
    long now = System.nanoTime();
    long waitNanos = nextSendNanos - now;
    if (waitNanos <= 0) {
      nextSendNanos = now + TimeUnit.SECONDS.toNanos(bytes) / config.uploadBytesPerSecond;
      return true;
    }
    try {
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(waitNanos, CANCEL_CHECK_NANOS));
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while waiting for the upload rate limit");
    }
  }
}
