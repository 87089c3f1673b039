package io.castellan.server.derived;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A persistent map from byte arrays to byte arrays in a {@link CheckpointKeyValueStore}.
 * Thread-safe.
 */
public interface DiskBackedByteArrayMap {

  /** Returns the value for a key, or null. */
  byte @Nullable [] get(byte[] key);

  /** Sets the value for a key. */
  void put(byte[] key, byte[] value);

  /** Removes a key if it is present. */
  void remove(byte[] key);

  /** Visits all entries in no particular order. */
  void forEach(BiConsumer<byte[], byte[]> action);

  /** Removes all entries. */
  void clear();
}
