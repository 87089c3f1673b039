package io.castellan.server.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code castellan.state}: what Castellan knows of a directory beyond Apache's files. It
 * has a version, lines of {@code key=value}, and a checksum.
 *
 * <p>A release keeps the keys that it does not know, so a new key needs no new version. The version
 * rises only if earlier releases must refuse the directory.
 *
 * <p>Thread-safe, and only {@link #read} and {@link #save} wait for the disk. Each file has one
 * writer at a time.
 */
public final class StateFile {
  public static final String NAME = "castellan.state";

  private static final String HEADER = "# Do not edit. \"castellan inspect\" explains this file.\n";
  private static final String VERSION = "1";
  private static final int BLOCK_BYTES = 4096;

  private final CheckpointFile file;
  private final NavigableMap<String, String> fields = new ConcurrentSkipListMap<>();
  private final boolean existed;
  private final boolean damaged;
  private volatile boolean changed;

  private StateFile(Path directory) {
    file = new CheckpointFile(directory.resolve(NAME));
    String text = file.read();
    existed = text != null;
    damaged = text != null && !parse(text);
    changed = damaged;
  }

  /**
   * Reads a directory's file. One that is missing or damaged has no fields.
   *
   * @throws StorageException if it is unreadable, or has a later version
   */
  public static StateFile read(Path directory) {
    return new StateFile(directory);
  }

  private boolean parse(String text) {
    String body = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
    if (!TextChecksum.append(body).equals(text)) {
      return false;
    }
    for (String line : body.split("\n", -1)) {
      int equals = line.indexOf('=');
      if (equals > 0) {
        fields.put(line.substring(0, equals), line.substring(equals + 1));
      }
    }
    String version = fields.remove("version");
    if (!VERSION.equals(version)) {
      throw StorageException.invalidState(
          path(), "the file has version " + version + ". Run the later release that wrote it");
    }
    return true;
  }

  public Path path() {
    return file.path();
  }

  /** Returns whether there was a file to read, intact or not. */
  public boolean existed() {
    return existed;
  }

  /** Returns whether the file failed its checksum. The owner decides what to assume then. */
  public boolean wasDamaged() {
    return damaged;
  }

  public @Nullable String get(String key) {
    return fields.get(key);
  }

  public boolean has(String key) {
    return fields.containsKey(key);
  }

  /** Returns a decimal or {@code 0x} number. */
  public long getLong(String key, long ifAbsent) {
    String value = fields.get(key);
    return value == null ? ifAbsent : Long.decode(value);
  }

  /** Returns a sorted copy of the fields whose keys have a prefix, without that prefix. */
  public Map<String, String> section(String prefix) {
    Map<String, String> found = new LinkedHashMap<>();
    fields
        .subMap(prefix, prefix + Character.MAX_VALUE)
        .forEach((key, value) -> found.put(key.substring(prefix.length()), value));
    return found;
  }

  /** Sets a field in memory, or removes it if the value is null. */
  public void set(String key, @Nullable Object value) {
    String text = value == null ? null : value.toString();
    if (key.contains("=") || (key + text).contains("\n")) {
      throw new IllegalArgumentException("Not one line of key=value: " + key);
    }
    if (!Objects.equals(text, text == null ? fields.remove(key) : fields.put(key, text))) {
      changed = true;
    }
  }

  /** Replaces the fields of a {@link #section}. */
  public void setSection(String prefix, Map<String, String> values) {
    section(prefix).keySet().forEach(key -> set(prefix + key, values.get(key)));
    values.forEach((key, value) -> set(prefix + key, value));
  }

  /** Returns whether {@link #save} has anything to write. */
  public boolean isChanged() {
    return changed;
  }

  /**
   * Replaces the file atomically and durably, if a field has changed.
   *
   * @throws StorageException if that fails; the next call tries again
   */
  public synchronized void save() {
    if (!changed) {
      return;
    }
    changed = false;
    StringBuilder text = new StringBuilder(HEADER + "version=" + VERSION + "\n");
    fields.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
    byte[] bytes = TextChecksum.append(text.toString()).getBytes(UTF_8);
    try {
      file.write(ByteBuffer.wrap(bytes));
    } catch (StorageException e) {
      if (!e.isFull() || !overwrite(bytes)) {
        changed = true;
        throw e;
      }
    }
  }

  /** Reuses the file's blocks on a full disk. The checksum reveals a write that was torn. */
  private boolean overwrite(byte[] bytes) {
    try (FileChannel channel = FileChannel.open(path(), StandardOpenOption.WRITE)) {
      long allocated = (channel.size() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
      if (bytes.length > allocated || channel.write(ByteBuffer.wrap(bytes)) < bytes.length) {
        return false;
      }
      DurableFileOps.fsync(channel.truncate(bytes.length), true);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
