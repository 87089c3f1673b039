package io.castellan.server.objectstore;

import static io.castellan.server.text.NumberAndTimeFormatter.list;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Objects by key. Thread-safe; every call blocks, and retries by itself what may succeed later. An
 * exception's message names the store, the key and the cause, and holds no secret. {@code toString}
 * names the store.
 *
 * <p>To end a call early, use its {@link UploadThrottle} or {@link #close}. An interrupt would
 * close the caller's {@link FileChannel}.
 */
public interface ObjectStore extends AutoCloseable {
  /**
   * Creates or replaces an object with a range of a file, without moving the channel's position.
   * The object appears whole or not at all, and is durable and verified when this returns. After an
   * exception it may exist, and so may an unfinished upload.
   */
  void put(String key, FileChannel source, long position, long length, UploadThrottle throttle)
      throws IOException;

  /** Creates or replaces an object, with the same guarantees as for a file. */
  void put(String key, byte[] content, UploadThrottle throttle) throws IOException;

  /**
   * Returns a whole object, and fails if it is larger than {@code maxBytes}.
   *
   * @throws MissingObjectException if there is no such object
   */
  byte[] get(String key, int maxBytes) throws IOException;

  /**
   * Fills the remainder of a buffer from a position of an object.
   *
   * @throws MissingObjectException if there is no such object
   * @throws EOFException if the object ends before the range does
   */
  void read(String key, long position, ByteBuffer into) throws IOException;

  /**
   * Writes a range of an object to a blocking channel, each byte once and in order. After an
   * exception the channel may have a part of it.
   *
   * @throws MissingObjectException if there is no such object
   * @throws EOFException if the object ends before the range does
   */
  void read(String key, long position, long length, WritableByteChannel into) throws IOException;

  /** Deletes objects in no particular order, and ignores those that do not exist. */
  void delete(Collection<String> keys) throws IOException;

  /** Returns the sorted keys that start with a prefix, which need not end at a slash. */
  List<String> list(String prefix) throws IOException;

  /**
   * Returns what {@link #list} does, each key with whether its object is in an archive class.
   * Reading such an object may throw an {@link ArchivedObjectException}.
   */
  default SortedMap<String, Boolean> listArchived(String prefix) throws IOException {
    SortedMap<String, Boolean> keys = new TreeMap<>();
    list(prefix).forEach(key -> keys.put(key, false));
    return keys;
  }

  /**
   * Returns whether the store is known to keep deleted objects as older versions.
   *
   * @param key that of a small object, which shows it to a user who may only read
   */
  default boolean keepsVersions(String key) {
    return false;
  }

  /** Returns the sorted keys that start with a prefix and have an unfinished upload, each once. */
  List<String> listUploads(String prefix) throws IOException;

  /**
   * Discards the unfinished uploads of the keys that start with a prefix, and returns their number.
   * That includes uploads in progress, on any broker, which then fail. Some servers, such as MinIO,
   * find an upload only if the prefix is its whole key.
   */
  int abortUploads(String prefix) throws IOException;

  /** Makes the calls in flight and all later ones fail. */
  @Override
  void close();
}
