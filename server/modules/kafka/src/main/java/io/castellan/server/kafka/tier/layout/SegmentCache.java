package io.castellan.server.kafka.tier.layout;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.ObjectStore;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.GeneralSecurityException;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Downloads the blocks and indexes of segments into the disk caches, decrypted and decompressed.
 * Thread-safe.
 */
final class SegmentCache {
  /** The most stored and decoded bytes that one download may hold in the heap. */
  static final long MAX_HEAP_BYTES = Math.min(Runtime.getRuntime().maxMemory() / 4, 1 << 30);

  /** The heap that downloads share. A larger download runs alone. */
  private static final int SHARED_HEAP_BYTES = (int) Math.min(MAX_HEAP_BYTES / 4, 128 << 20);

  private static final int CHECKSUM_STEP_BYTES = 64 * 1024;

  private final ObjectStore store;
  private final int targetBlockBytes;
  private final ManifestCache manifests;
  private final DiskCache blocks;
  private final DiskCache indexes;
  private final Semaphore heap = new Semaphore(SHARED_HEAP_BYTES, true);

  SegmentCache(
      ObjectStore store,
      int targetBlockBytes,
      ManifestCache manifests,
      DiskCache blocks,
      DiskCache indexes) {
    this.store = store;
    this.targetBlockBytes = targetBlockBytes;
    this.manifests = manifests;
    this.blocks = blocks;
    this.indexes = indexes;
  }

  /** Returns a segment's objects, and downloads its manifest if necessary. */
  Segment get(RemoteSegment segment) throws IOException {
    return new Segment(manifests.get(segment));
  }

  /** Starts to download what a reader needs first from a segment, with that much of its log. */
  void prefetch(RemoteSegment segment, long bytes) {
    manifests.prefetch(
        segment,
        entry -> {
          Segment objects = new Segment(entry);
          objects.prefetch(0, bytes);
          objects.prefetchIndex(IndexType.TRANSACTION);
        });
  }

  /** The objects of one segment. */
  final class Segment {
    final RemoteSegment metadata;

    /** The size of each block but the last. A block of a transformed log is whole chunks. */
    final int blockBytes;

    private final String stem;
    private final Manifest manifest;
    private final @Nullable DataKey key;

    private Segment(ManifestCache.Entry entry) {
      metadata = entry.segment();
      stem = entry.stem();
      manifest = entry.manifest();
      key = entry.key();
      int chunkBytes = manifest.chunks().chunkBytes;
      blockBytes =
          manifest.isTransformed()
              ? chunkBytes * Math.max(1, targetBlockBytes / chunkBytes)
              : targetBlockBytes;
    }

    /**
     * Opens a block. The file starts with the block and may continue with the start of the next.
     */
    DiskCache.Handle openBlock(int block) throws IOException {
      return blocks.open(cacheKey(block), blockSize(block), file -> loadBlock(block, file));
    }

    /** Starts to download the blocks that have a part of a range of the log. */
    void prefetch(int position, long bytes) {
      long end = Math.min(metadata.sizeBytes(), position + bytes);
      for (int i = position / blockBytes; (long) i * blockBytes < end; i++) {
        int block = i;
        if (!blocks.prefetch(cacheKey(block), blockSize(block), file -> loadBlock(block, file))) {
          return;
        }
      }
    }

    /** Opens an index, or returns null if it is empty. */
    DiskCache.@Nullable Handle openIndex(IndexType type) throws IOException {
      Manifest.Range range = manifest.indexes().get(type);
      if (range == null || (range.size() == 0 && range.checksum() <= 0)) {
        return null;
      }
      return indexes.open(cacheKey(type), indexSize(range), file -> loadIndex(type, range, file));
    }

    private void prefetchIndex(IndexType type) {
      Manifest.Range range = manifest.indexes().get(type);
      if (range != null && range.size() > 0 && !metadata.txnIndexEmpty()) {
        indexes.prefetch(cacheKey(type), indexSize(range), file -> loadIndex(type, range, file));
      }
    }

    void discardIndex(IndexType type) {
      indexes.discard(cacheKey(type));
    }

    /** Forgets a damaged index, and returns the exception to throw. */
    DamageException damaged(IndexType type, String problem) {
      discardIndex(type);
      manifests.discard(metadata.id());
      return new DamageException(
          stem + ObjectKeys.INDEXES, "its " + type.field + " index " + problem);
    }

    /** Forgets the blocks in which there is damage, and returns the exception to throw. */
    DamageException damaged(int firstBlock, int lastBlock, String problem) {
      for (int block = firstBlock; block <= lastBlock; block++) {
        blocks.discard(cacheKey(block));
      }
      manifests.discard(metadata.id());
      return new DamageException(stem + ObjectKeys.LOG, problem);
    }

    private DiskCache.Key cacheKey(Object part) {
      return new DiskCache.Key(metadata.id(), part);
    }

    private int blockSize(int block) {
      return Math.min(blockBytes, metadata.sizeBytes() - block * blockBytes);
    }

    private int indexSize(Manifest.Range range) {
      return key == null ? range.size() : Math.max(0, range.size() - DataKey.OVERHEAD);
    }

    private void loadBlock(int block, FileChannel file) throws IOException {
      if (!manifest.isTransformed()) {
        store.read(stem + ObjectKeys.LOG, (long) block * blockBytes, blockSize(block), file);
        return;
      }
      ChunkIndex chunks = manifest.chunks();
      int first = block * (blockBytes / chunks.chunkBytes);
      int end = first + ChunkIndex.count(chunks.chunkBytes, blockSize(block));
      long start = chunks.position(first);
      long storedBytes = chunks.position(end) - start;
      int plainBytes = manifest.compressed() ? chunks.originalSize(first) : 0;
      int permits = reserveHeap(storedBytes + plainBytes);
      try {
        byte[] stored = new byte[(int) storedBytes];
        store.read(stem + ObjectKeys.LOG, start, ByteBuffer.wrap(stored));
        byte[] plain = new byte[plainBytes];
        for (int chunk = first; chunk < end; chunk++) {
          int from = (int) (chunks.position(chunk) - start);
          decode(stored, from, chunks.storedSize(chunk), plain, chunks.originalSize(chunk), file);
        }
      } catch (GeneralSecurityException | ZstdException e) {
        manifests.discard(metadata.id());
        throw new DamageException(
            stem + ObjectKeys.LOG, "a chunk after position " + start + ": " + e.getMessage());
      } finally {
        heap.release(permits);
      }
    }

    private void decode(
        byte[] stored, int from, int storedSize, byte[] plain, int size, FileChannel file)
        throws IOException, GeneralSecurityException {
      int length = key == null ? storedSize : key.decrypt(stored, from, storedSize);
      if (!manifest.compressed()) {
        FileRanges.append(file, stored, from, size);
      } else if (Zstd.decompressByteArray(plain, 0, size, stored, from, length) == size) {
        FileRanges.append(file, plain, 0, size);
      } else {
        throw new ZstdException(Zstd.errCorruptionDetected(), "it has the wrong size");
      }
    }

    private void loadIndex(IndexType type, Manifest.Range range, FileChannel file)
        throws IOException {
      try {
        if (key == null) {
          store.read(stem + ObjectKeys.INDEXES, range.position(), range.size(), file);
        } else {
          decryptIndex(key, range, file);
        }
      } catch (GeneralSecurityException e) {
        throw damaged(type, "cannot be decrypted");
      } catch (EOFException e) {
        // The range may be what is wrong.
        manifests.discard(metadata.id());
        throw e;
      }
      if (key == null
          && range.checksum() >= 0
          && checksum(file, range.size()) != range.checksum()) {
        throw damaged(type, "has the wrong checksum");
      }
    }

    private void decryptIndex(DataKey dataKey, Manifest.Range range, FileChannel file)
        throws IOException, GeneralSecurityException {
      int permits = reserveHeap(range.size());
      try {
        byte[] stored = new byte[range.size()];
        store.read(stem + ObjectKeys.INDEXES, range.position(), ByteBuffer.wrap(stored));
        FileRanges.append(file, stored, 0, dataKey.decrypt(stored, 0, stored.length));
      } finally {
        heap.release(permits);
      }
    }

    private int reserveHeap(long bytes) throws IOException {
      if (bytes > MAX_HEAP_BYTES) {
        manifests.discard(metadata.id());
        throw new IOException(
            "Decoding a part of " + stem + " takes " + bytes + " bytes, too many for this heap");
      }
      int permits = (int) Math.min(bytes, SHARED_HEAP_BYTES);
      heap.acquireUninterruptibly(permits);
      return permits;
    }
  }

  private static long checksum(FileChannel file, int size) throws IOException {
    CRC32C checksum = new CRC32C();
    for (long position = 0; position < size; position += CHECKSUM_STEP_BYTES) {
      int length = (int) Math.min(CHECKSUM_STEP_BYTES, size - position);
      checksum.update(FileRanges.read(file, (int) position, length));
    }
    return checksum.getValue();
  }
}
