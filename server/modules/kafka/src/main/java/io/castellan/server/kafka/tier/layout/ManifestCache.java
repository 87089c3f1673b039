package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.KeyRing;
import io.castellan.server.objectstore.ObjectStore;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The manifests of recently read segments, bounded by their size in the heap. Thread-safe. */
final class ManifestCache {
  static final int MAX_OBJECT_BYTES = 16 << 20;
  private static final long CAPACITY_BYTES = 16 << 20;
  private static final int ENTRY_BYTES = 2048;
  private static final int MAX_PREFETCHES = 256;

  /**
   * What is needed to read a segment's other objects.
   *
   * @param stem their keys without the suffix
   * @param key null if they are not encrypted
   */
  record Entry(RemoteSegment segment, String stem, Manifest manifest, @Nullable DataKey key) {
    private long heapBytes() {
      ChunkIndex chunks = manifest.chunks();
      return ENTRY_BYTES + (chunks.isVariable() ? (long) chunks.count() * Long.BYTES : 0);
    }
  }

  private final ObjectStore store;
  private final ObjectKeys keys;
  private final @Nullable KeyRing keyRing;
  private final Executor downloads;
  private final Map<Uuid, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Uuid, SharedDownload<Entry>> loading = new HashMap<>();
  private long usedBytes;

  ManifestCache(ObjectStore store, ObjectKeys keys, @Nullable KeyRing keyRing, Executor downloads) {
    this.store = store;
    this.keys = keys;
    this.keyRing = keyRing;
    this.downloads = downloads;
  }

  Entry get(RemoteSegment segment) throws IOException {
    SharedDownload<Entry> download;
    synchronized (this) {
      Entry entry = entries.get(segment.id());
      if (entry != null) {
        return entry;
      }
      download =
          loading.computeIfAbsent(segment.id(), id -> new SharedDownload<>(() -> load(segment)));
    }
    return download.await();
  }

  /**
   * Passes a manifest to an action, now if it is cached and otherwise after a download in the
   * background. Does nothing if that download is already under way, or fails.
   */
  void prefetch(RemoteSegment segment, Consumer<Entry> action) {
    Entry cached;
    SharedDownload<Entry> download = new SharedDownload<>(() -> load(segment));
    synchronized (this) {
      cached = entries.get(segment.id());
      if (cached == null
          && (loading.size() >= MAX_PREFETCHES
              || loading.putIfAbsent(segment.id(), download) != null)) {
        return;
      }
    }
    if (cached != null) {
      action.accept(cached);
      return;
    }
    downloads.execute(() -> {
      try {
        action.accept(download.await());
      } catch (IOException e) {
        // The reader that needs the manifest tries again, and reports the failure.
      }
    });
  }

  synchronized void discard(Uuid segment) {
    Entry entry = entries.remove(segment);
    if (entry != null) {
      usedBytes -= entry.heapBytes();
    }
  }

  private Entry load(RemoteSegment segment) throws IOException {
    try {
      String stem = keys.stem(segment);
      String key = stem + ObjectKeys.MANIFEST;
      Manifest manifest =
          Manifest.parse(key, store.get(key, MAX_OBJECT_BYTES), segment.sizeBytes());
      Entry entry = new Entry(segment, stem, manifest, unwrap(key, manifest.encryption()));
      add(entry);
      return entry;
    } finally {
      synchronized (this) {
        loading.remove(segment.id());
      }
    }
  }

  private synchronized void add(Entry entry) {
    usedBytes += entry.heapBytes();
    while (usedBytes > CAPACITY_BYTES && !entries.isEmpty()) {
      discard(entries.keySet().iterator().next());
    }
    entries.put(entry.segment().id(), entry);
  }

  private @Nullable DataKey unwrap(String key, KeyRing.@Nullable Wrapped wrapped)
      throws IOException {
    if (wrapped == null) {
      return null;
    }
    if (keyRing == null) {
      throw new IOException(
          "The segment of "
              + key
              + " is encrypted. Set rsm.config.encryption.enabled and the keys");
    }
    try {
      return keyRing.unwrap(wrapped);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("Cannot decrypt the data key in " + key + ": " + e.getMessage(), e);
    }
  }
}
