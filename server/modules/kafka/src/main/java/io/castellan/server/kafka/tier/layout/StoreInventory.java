package io.castellan.server.kafka.tier.layout;

import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and deletes the objects of segments. It uses no local file. Thread-safe; every call blocks.
 */
public final class StoreInventory {
  private static final Logger log = LoggerFactory.getLogger(StoreInventory.class);

  private final ObjectStore store;
  private final ObjectKeys keys;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Takes the {@code rsm.config.*} keys without that prefix. The caller closes the store. */
  public StoreInventory(ObjectStore store, Map<String, String> settings) {
    this(store, new ObjectKeys(new LayoutConfig(settings).keyPrefix));
  }

  StoreInventory(ObjectStore store, ObjectKeys keys) {
    this.store = store;
    this.keys = keys;
  }

  /**
   * Returns a partition's segments that have an object or an unfinished upload, by start offset.
   */
  public List<StoredSegment> list(RemotePartition partition) throws IOException {
    return listKeys(keys.directory(partition));
  }

  /** Returns the segments of all topics of a name, or of all topics if it is null. */
  public List<StoredSegment> listTopic(@Nullable String topic) throws IOException {
    return listKeys(keys.prefix + (topic == null ? "" : topic + "-")).stream()
        .filter(segment -> topic == null || segment.partition().topic().equals(topic))
        .toList();
  }

  private List<StoredSegment> listKeys(String prefix) throws IOException {
    Set<String> found = new TreeSet<>(store.list(prefix));
    try {
      found.addAll(store.listUploads(prefix));
    } catch (IOException e) {
      warnOnce(e);
    }
    return found.stream().flatMap(key -> Stream.ofNullable(keys.parse(key))).distinct().toList();
  }

  /** Returns a partition's segments, or none if the store cannot be listed. */
  public List<StoredSegment> tryList(RemotePartition partition) {
    try {
      return list(partition);
    } catch (IOException e) {
      warnOnce(e);
      return List.of();
    }
  }

  /** Returns a segment's keys without their suffix. */
  public String stem(RemoteSegment segment) throws IOException {
    return keys.stem(segment);
  }

  /** Returns a segment's keys without their suffix. */
  public String stem(StoredSegment segment) {
    return keys.stem(segment);
  }

  /**
   * Returns the metadata in a segment's manifest, as of the start of its upload, or null if it has
   * no manifest.
   */
  public @Nullable RemoteSegment describe(StoredSegment segment) throws IOException {
    String key = stem(segment) + ObjectKeys.MANIFEST;
    try {
      return Manifest.parseSegment(key, store.get(key, ManifestCache.MAX_OBJECT_BYTES), segment);
    } catch (MissingObjectException e) {
      return null;
    }
  }

  /** Returns whether a segment has its manifest, which is uploaded last. */
  public boolean isComplete(String stem) throws IOException {
    try {
      store.read(stem + ObjectKeys.MANIFEST, 0, ByteBuffer.allocate(1));
      return true;
    } catch (MissingObjectException e) {
      return false;
    }
  }

  /**
   * Fails unless the store takes writes. Overwrites an object of an upload that has been given up.
   */
  public void probeWrite(RemoteSegment abandoned) throws IOException {
    store.put(stem(abandoned) + ObjectKeys.INDEXES, new byte[1], UploadThrottle.NONE);
  }

  /** Deletes whatever exists of a segment's objects and unfinished uploads. */
  public void delete(String stem) throws IOException {
    // In this order, an upload that completes meanwhile leaves nothing either.
    try {
      store.abortUploads(stem + ".");
      store.abortUploads(stem + ObjectKeys.LOG); // MinIO finds an upload only by its whole key.
    } catch (IOException e) {
      warnOnce(e);
    }
    store.delete(
        List.of(stem + ObjectKeys.MANIFEST, stem + ObjectKeys.INDEXES, stem + ObjectKeys.LOG));
  }

  /**
   * Aiven's plug-in lists nothing, so a policy or a server that suits it may refuse these calls.
   */
  private void warnOnce(IOException cause) {
    if (warned.compareAndSet(false, true)) {
      log.warn(
          "What a crash leaves in the store may stay there; all other work continues. {}",
          cause.getMessage());
    }
  }

  @Override
  public String toString() {
    return store.toString();
  }
}
