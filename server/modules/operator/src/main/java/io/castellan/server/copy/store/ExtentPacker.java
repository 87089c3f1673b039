package io.castellan.server.copy.store;

import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes one version of an index: first its data objects, and then the index. */
public final class ExtentPacker implements AutoCloseable {
  private final BackupStore store;
  private final BackupKeys.Version version;
  private final int objectBytes;
  private final List<Extent> extents = new ArrayList<>();
  private final List<String> written = new ArrayList<>();
  private final ByteArrayOutputStream object = new ByteArrayOutputStream();
  private String objectKey;
  private long size;

  public ExtentPacker(BackupStore store, BackupKeys.Version version, int objectBytes) {
    this.store = store;
    this.version = version;
    this.objectBytes = objectBytes;
    objectKey = version.dataKey(0);
  }

  public void add(PartitionId id, long generation, Chunk chunk) throws IOException {
    byte[] stored = store.encrypt(chunk.batches());
    if (object.size() + stored.length > objectBytes) {
      flush();
    }
    Blob blob =
        new Blob(
            objectKey, object.size(), stored.length, BackupStore.crc(stored, 0, stored.length));
    extents.add(
        new Extent(
            id.topic(),
            id.partition(),
            generation,
            chunk.from(),
            chunk.to(),
            chunk.minTimestamp(),
            chunk.maxTimestamp(),
            chunk.records(),
            chunk.firstHole(),
            blob));
    object.writeBytes(stored);
    size += stored.length;
  }

  public long size() {
    return size;
  }

  public int extents() {
    return extents.size();
  }

  private void flush() throws IOException {
    if (object.size() > 0) {
      store.put(objectKey, object.toByteArray());
      written.add(objectKey);
      object.reset();
      objectKey = version.dataKey(written.size());
    }
  }

  /** Returns the index's id. */
  public String finish(BackupIndex.@Nullable Checkpoint checkpoint) throws IOException {
    flush();
    written.clear(); // The index may come to exist even if its upload fails.
    store.putMetadata(version.indexStem(), new BackupIndex(extents, checkpoint));
    return version.id();
  }

  /** Deletes the objects that no index lists, which would keep a full disk full. */
  @Override
  public void close() throws IOException {
    if (!written.isEmpty()) {
      store.delete(written);
    }
  }
}
