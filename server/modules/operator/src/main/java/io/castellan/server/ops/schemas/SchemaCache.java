package io.castellan.server.ops.schemas;

import io.castellan.server.schemas.ParsedSchema;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The schemas that recently decoded a record. Thread-safe. */
public final class SchemaCache {
  /** A parsed schema takes about ten times the heap of its text. */
  private static final long MAX_CHARS = 1 << 20;

  private static final int OVERHEAD_CHARS = 1_000;

  /** An id never changes its schema, but a user can lose the right to read it. */
  private static final long TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<Key, Entry> leastRecentlyUsedFirst = new LinkedHashMap<>(16, 0.75f, true);
  private final LongSupplier nanoClock;
  private long cachedChars;

  /** The user is part of the key, because the registry decides who may read a schema. */
  record Key(String identity, String path) {}

  private record Entry(ParsedSchema schema, long chars, long loadedNanos) {}

  public SchemaCache(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  synchronized @Nullable ParsedSchema get(Key key) {
    Entry entry = leastRecentlyUsedFirst.get(key);
    return entry == null || nanoClock.getAsLong() - entry.loadedNanos() > TTL_NANOS
        ? null
        : entry.schema();
  }

  /**
   * Adds a schema, and evicts others to make room.
   *
   * @param chars the size of its text and that of its references
   */
  synchronized void put(Key key, ParsedSchema schema, long chars) {
    Entry entry = new Entry(schema, chars + OVERHEAD_CHARS, nanoClock.getAsLong());
    Entry replaced = leastRecentlyUsedFirst.put(key, entry);
    cachedChars += entry.chars() - (replaced == null ? 0 : replaced.chars());
    Iterator<Entry> oldest = leastRecentlyUsedFirst.values().iterator();
    while (cachedChars > MAX_CHARS && leastRecentlyUsedFirst.size() > 1) {
      cachedChars -= oldest.next().chars();
      oldest.remove();
    }
  }
}
