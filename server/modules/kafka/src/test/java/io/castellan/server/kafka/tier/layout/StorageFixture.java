package io.castellan.server.kafka.tier.layout;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DirectoryStore;
import io.castellan.server.objectstore.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Remote storage on a directory, with small blocks and read-ahead that runs when a test says. */
final class StorageFixture {
  static final int BLOCK_BYTES = 1024;

  final Path root;
  final Path cache;

  /** The keys of the reads and writes that reached the store. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  /** Runs before each of those requests. */
  volatile Runnable beforeRequest = () -> {};

  private final Path directory;
  private final ConcurrentLinkedQueue<Runnable> readAhead = new ConcurrentLinkedQueue<>();

  StorageFixture(Path directory) throws IOException {
    this.directory = directory;
    root = Files.createDirectory(directory.resolve("store"));
    cache = directory.resolve("cache");
  }

  /** Opens the storage with settings of the form {@code key=value}. */
  RemoteStorage open(String... settings) {
    Map<String, String> values = new HashMap<>();
    for (String setting : settings) {
      int equals = setting.indexOf('=');
      values.put(setting.substring(0, equals), setting.substring(equals + 1));
    }
    return new RemoteStorage(
        recordingStore(), values, () -> List.of(cache), 1 << 20, BLOCK_BYTES, readAhead::add);
  }

  private ObjectStore recordingStore() {
    ObjectStore store = new DirectoryStore(root);
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (Set.of("get", "read", "put").contains(method.getName())) {
            requests.add((String) arguments[0]);
            beforeRequest.run();
          }
          try {
            return method.invoke(store, arguments);
          } catch (InvocationTargetException e) {
            throw Objects.requireNonNull(e.getCause());
          }
        };
    return (ObjectStore)
        Proxy.newProxyInstance(
            ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, handler);
  }

  RemoteSegment copy(RemoteStorage storage, TestSegment segment) throws IOException {
    return segment.copyTo(storage, directory);
  }

  void finishReadAhead() {
    for (Runnable task = readAhead.poll(); task != null; task = readAhead.poll()) {
      task.run();
    }
  }

  Path object(RemoteSegment segment, String suffix) throws IOException {
    return root.resolve(new ObjectKeys("").stem(segment) + suffix);
  }

  /** Makes a manifest one that Aiven's plug-in could have written. */
  void removeChecksums(RemoteSegment segment) throws IOException {
    Path manifest = object(segment, ObjectKeys.MANIFEST);
    Files.writeString(
        manifest, Files.readString(manifest).replaceFirst(",\"indexChecksums\":\\{[^}]*}", ""));
  }

  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  long cachedBytes() throws IOException {
    return files(cache).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  static RemoteRead read(RemoteStorage storage, RemoteSegment segment, long offset, int maxBytes)
      throws IOException {
    return storage.read(segment, offset, maxBytes, true, Long.MAX_VALUE, List.of());
  }

  /** Returns the bytes of a read, and releases it. */
  static byte[] take(RemoteRead read) throws IOException {
    RemoteSlice slice = read.slice();
    if (slice == null) {
      return new byte[0];
    }
    try {
      return FileRanges.read(slice.channel(), slice.position(), slice.sizeInBytes());
    } finally {
      slice.release();
    }
  }

  /** Reads from an offset to the segment's end as a consumer does. */
  static byte[] readAll(RemoteStorage storage, RemoteSegment segment, long from)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (long offset = from; offset <= segment.endOffset(); ) {
      RemoteRead read = read(storage, segment, offset, 700);
      assertTrue(read.nextOffset() > offset);
      offset = read.nextOffset();
      bytes.write(take(read));
    }
    return bytes.toByteArray();
  }
}
