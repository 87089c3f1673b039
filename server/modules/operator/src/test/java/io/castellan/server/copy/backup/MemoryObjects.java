package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.castellan.server.objectstore.ArchivedObjectException;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** A store in memory, in which a test can act before each request and each deletion. */
final class MemoryObjects implements ObjectStore {
  final NavigableMap<String, byte[]> objects = new TreeMap<>();
  long capacity = Long.MAX_VALUE;
  String unreadable = "";
  final Set<String> archived = new HashSet<>();
  boolean keepsVersions;
  Runnable beforeStep = () -> {};
  Consumer<String> beforePut = key -> {};

  /** Ends a command without any clean-up. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  NavigableMap<String, byte[]> below(String prefix) {
    return objects.subMap(prefix, true, prefix + "~", false);
  }

  long size(String prefix) {
    return below(prefix).values().stream().mapToLong(each -> each.length).sum();
  }

  void flip(String key, int position) {
    byte[] content = requireNonNull(objects.get(key)).clone();
    content[position % content.length] ^= 1;
    objects.put(key, content);
  }

  /** Kills a command at a step, and returns whether it got that far. */
  boolean kills(int step, Callable<?> command) throws Exception {
    AtomicInteger left = new AtomicInteger(step);
    beforeStep =
        () -> {
          if (left.getAndDecrement() <= 0) {
            throw new Killed();
          }
        };
    try {
      command.call();
      return false;
    } catch (Killed e) {
      return true;
    } finally {
      beforeStep = () -> {};
    }
  }

  @Override
  public void put(String key, byte[] content, UploadThrottle throttle) throws IOException {
    beforePut.accept(key);
    beforeStep.run();
    if (capacity < Long.MAX_VALUE && size("") + content.length > capacity) {
      throw new IOException("No space left on device");
    }
    assertArrayEquals(content, objects.computeIfAbsent(key, any -> content), key);
  }

  @Override
  public void put(
      String key, FileChannel source, long position, long length, UploadThrottle throttle) {
    throw new UnsupportedOperationException();
  }

  @Override
  public byte[] get(String key, int maxBytes) throws IOException {
    beforeStep.run();
    byte[] content = objects.get(key);
    if (content == null) {
      throw new MissingObjectException(this, key);
    } else if (archived.contains(key)) {
      throw new ArchivedObjectException(key);
    }
    return content;
  }

  @Override
  public void read(String key, long position, ByteBuffer into) throws IOException {
    byte[] content = get(key, Integer.MAX_VALUE);
    if (position + into.remaining() > content.length) {
      throw new EOFException();
    } else if (key.equals(unreadable)) {
      throw new IOException("Input/output error");
    }
    into.put(content, (int) position, into.remaining());
  }

  @Override
  public void read(String key, long position, long length, WritableByteChannel into) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void delete(Collection<String> keys) {
    for (String key : keys) {
      beforeStep.run();
      objects.remove(key);
    }
  }

  @Override
  public List<String> list(String prefix) {
    beforeStep.run();
    return List.copyOf(below(prefix).keySet());
  }

  @Override
  public SortedMap<String, Boolean> listArchived(String prefix) {
    SortedMap<String, Boolean> keys = new TreeMap<>();
    list(prefix).forEach(key -> keys.put(key, archived.contains(key)));
    return keys;
  }

  @Override
  public boolean keepsVersions(String key) {
    return keepsVersions;
  }

  @Override
  public List<String> listUploads(String prefix) {
    return List.of();
  }

  @Override
  public int abortUploads(String prefix) {
    return 0;
  }

  @Override
  public void close() {}

  @Override
  public String toString() {
    return "memory";
  }
}
