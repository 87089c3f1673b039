package io.castellan.server.kafka.tier.layout;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Read-ahead, shared downloads and the bounds of the disk cache. */
class RemoteCacheTest {
  /** About 33 blocks. */
  private final TestSegment local = new TestSegment(0).batches(100, 20);

  @TempDir Path directory;
  private StorageFixture fixture;
  private RemoteSegment segment;

  @BeforeEach
  void upload() throws IOException {
    fixture = new StorageFixture(directory);
    segment = fixture.copy(fixture.open(), local);
    fixture.requests.clear();
  }

  @Test
  void sequentialReaderWaitsOnlyForItsFirstRead() throws IOException {
    RemoteStorage storage = fixture.open();
    List<RemoteSegment> segments = new ArrayList<>(List.of(segment));
    for (int start = 1000; start < 1120; start += 40) {
      AbortedTxn txn = new AbortedTxn(1, start, start + 1, start + 2);
      segments.add(fixture.copy(storage, new TestSegment(start).batches(4, 20).aborted(txn)));
    }
    fixture.requests.clear();

    int awaited = 0;
    long offset = 0;
    for (int i = 0; i < segments.size(); i++) {
      while (offset <= segments.get(i).endOffset()) {
        int before = fixture.requests.size();
        List<RemoteSegment> following = segments.subList(i + 1, segments.size());
        RemoteRead read = storage.read(segments.get(i), offset, 700, true, 9999, following);
        assertEquals(Math.min(i, 1), storage.abortedTxns(segments.get(i)).size());
        awaited += fixture.requests.size() - before;
        offset = read.nextOffset();
        StorageFixture.take(read);
        fixture.finishReadAhead();
      }
    }

    assertEquals(2, awaited, "the first manifest and the first block");
    assertEquals((1 + 33) + 3 * (1 + 2 + 1), fixture.requests.size(), "everything only once");
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "2048, 2", "99999, 6"})
  void firstReadAheadIsSmallAndLimited(int limit, int blocks) throws IOException {
    RemoteStorage storage = fixture.open("fetch.chunk.cache.prefetch.max.size=" + limit);

    StorageFixture.take(StorageFixture.read(storage, segment, 0, 700));
    fixture.finishReadAhead();

    assertEquals(blocks, StorageFixture.files(fixture.cache).size());
  }

  @Test
  void concurrentReadersShareADownload() throws Exception {
    RemoteStorage storage = fixture.open();
    StorageFixture.take(StorageFixture.read(storage, segment, 0, 1));
    fixture.requests.clear();
    CompletableFuture<Void> gate = new CompletableFuture<>();
    fixture.beforeRequest = gate::join;
    List<FutureTask<byte[]>> reads = new ArrayList<>();
    try {
      for (int i = 0; i < 3; i++) {
        FutureTask<byte[]> read =
            new FutureTask<>(
                () -> StorageFixture.take(StorageFixture.read(storage, segment, 10, 9999)));
        Thread thread = new Thread(read);
        thread.start();
        reads.add(read);
        Await.strictly(
            "the thread to block or end",
            () -> !thread.isAlive() || thread.getState() == Thread.State.WAITING);
      }
    } finally {
      gate.complete(null);
    }

    for (FutureTask<byte[]> read : reads) {
      assertArrayEquals(Arrays.copyOfRange(local.log(), 334, 4 * 334), read.get());
    }
    assertEquals(1, fixture.requests.size());
  }

  @Test
  void severalReadersStayInTheBoundWithoutThrashing() throws IOException {
    RemoteStorage storage = fixture.open("fetch.chunk.cache.size=16384");
    List<RemoteSegment> segments = new ArrayList<>();
    for (int start = 1000; start <= 3000; start += 1000) {
      segments.add(fixture.copy(storage, new TestSegment(start).batches(60, 20)));
    }
    fixture.requests.clear();

    for (int offset = 0; offset < 600; offset += 10) {
      for (RemoteSegment each : segments) {
        StorageFixture.take(StorageFixture.read(storage, each, each.startOffset() + offset, 400));
        fixture.finishReadAhead();
      }
      assertTrue(fixture.cachedBytes() <= 16384);
    }

    assertEquals(3 * (1 + 20), fixture.requests.size());
  }

  @Test
  void sliceOutlivesEvictionAndClose() throws IOException {
    RemoteStorage storage = fixture.open("fetch.chunk.cache.size=0");
    RemoteRead read = StorageFixture.read(storage, segment, 0, 1);
    RemoteSlice slice = Objects.requireNonNull(read.slice());
    slice.retain();
    slice.release();

    assertArrayEquals(local.log(), StorageFixture.readAll(storage, segment, 0));
    assertEquals(List.of(slice.path()), StorageFixture.files(fixture.cache));
    storage.close();

    assertArrayEquals(Arrays.copyOf(local.log(), 334), StorageFixture.take(read));
    assertFalse(slice.channel().isOpen());
    assertEquals(List.of(), StorageFixture.files(fixture.cache));
  }

  @Test
  void unreleasedSlicesCannotGrowTheCacheWithoutBound() throws IOException {
    RemoteStorage storage = fixture.open("fetch.chunk.cache.size=0");
    List<RemoteRead> held = new ArrayList<>();

    IOException full =
        assertThrows(
            IOException.class,
            () -> {
              for (long offset = 0;
                  offset < 1000;
                  offset = held.get(held.size() - 1).nextOffset()) {
                held.add(StorageFixture.read(storage, segment, offset, 9999));
              }
            });

    assertTrue(String.valueOf(full.getMessage()).contains("fetch.chunk.cache.size"));
    for (RemoteRead read : held) {
      StorageFixture.take(read);
    }
    assertArrayEquals(local.log(), StorageFixture.readAll(storage, segment, 0));
  }

  @Test
  void nearlyFullDiskShrinksTheCacheAndStopsReadAhead() throws IOException {
    AtomicBoolean full = new AtomicBoolean();
    DiskCache cache =
        new DiskCache(
            new CacheDirectory(() -> List.of(fixture.cache)),
            full::get,
            Runnable::run,
            "size",
            Long.MAX_VALUE);
    DiskCache.Loader loader = file -> FileRanges.append(file, new byte[100], 0, 100);
    for (int block = 0; block < 8; block++) {
      full.set(block >= 5);
      cache.open(new DiskCache.Key(segment.id(), block), 100, loader).close();
    }

    assertEquals(200, fixture.cachedBytes());
    assertFalse(cache.prefetch(new DiskCache.Key(segment.id(), 8), 100, loader));
    full.set(false);
    cache.open(new DiskCache.Key(segment.id(), 8), 100, loader).close();
    assertTrue(cache.prefetch(new DiskCache.Key(segment.id(), 9), 100, loader));
    assertEquals(400, fixture.cachedBytes());
  }

  @Test
  void indexBoundCanShrink() throws IOException {
    RemoteStorage storage = fixture.open("fetch.chunk.cache.size=0");
    StorageFixture.take(StorageFixture.read(storage, segment, 555, 1));
    assertEquals(99 * 8, fixture.cachedBytes());

    storage.setIndexCacheBytes(100);

    assertEquals(0, fixture.cachedBytes());
  }

  @Test
  void startDeletesOnlyCachedFiles() throws IOException {
    Path path = Files.createDirectory(directory.resolve("elsewhere"));
    Path other = Files.createFile(path.resolve("other"));
    StorageFixture.readAll(fixture.open("fetch.chunk.cache.path=" + path), segment, 990);
    String name = StorageFixture.files(path).get(0).getFileName().toString();
    assertTrue(name.matches("\\d+_[\\w-]{22}\\..*\\.tmp"), "Apache Kafka cannot parse " + name);

    fixture.open("fetch.chunk.cache.path=" + path);

    assertEquals(List.of(other), StorageFixture.files(path));
  }

  @Test
  void unusableCacheDirectoryFailsOnlyTheRead() throws IOException {
    Files.createFile(fixture.cache);
    RemoteStorage storage = fixture.open();

    assertThrows(IOException.class, () -> StorageFixture.read(storage, segment, 0, 1));
    fixture.copy(storage, new TestSegment(1000).batches(1, 1));

    Files.delete(fixture.cache);
    assertArrayEquals(local.log(), StorageFixture.readAll(storage, segment, 0));
    for (Path file : StorageFixture.files(fixture.cache)) {
      Files.delete(file);
    }
    assertArrayEquals(local.log(), StorageFixture.readAll(storage, segment, 0));
  }
}
