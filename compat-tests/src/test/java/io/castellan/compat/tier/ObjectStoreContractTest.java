package io.castellan.compat.tier;

import static io.castellan.server.objectstore.UploadThrottle.NONE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.S3FaultProxy;
import io.castellan.compat.harness.S3FaultProxy.Fault;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.server.kafka.tier.backend.StorageBackend;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@link ObjectStore} promises, on a directory, on S3, and on an S3 that often fails. */
class ObjectStoreContractTest {
  private static final int PART_BYTES = 5 << 20;
  private static final byte[] DATA = new byte[PART_BYTES + 300_000];

  enum Kind {
    DIRECTORY,
    S3,
    FAULTY_S3
  }

  @TempDir static Path directory;
  private static @Nullable SeaweedServer server;

  private final String prefix = UUID.randomUUID() + "/";
  private final String key = prefix + "0/segment.log";
  private final List<AutoCloseable> opened = new ArrayList<>();

  @BeforeAll
  static void writeSegment() throws IOException {
    new Random(1).nextBytes(DATA);
    Files.write(directory.resolve("segment"), DATA);
  }

  @AfterEach
  void closeStores() throws Exception {
    for (AutoCloseable resource : opened) {
      resource.close();
    }
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void storesRangesOfFilesAndReadsRangesOfObjects(Kind kind) throws IOException {
    ObjectStore store = open(kind);
    for (int length : new int[] {70_000, DATA.length - 20}) {
      AtomicLong acquired = new AtomicLong();
      try (FileChannel file = segment()) {
        store.put(key, file, 10, length, acquired::addAndGet);
        assertEquals(0, file.position());
      }

      assertEquals(length, acquired.get());
      assertArrayEquals(Arrays.copyOfRange(DATA, 10, 10 + length), store.get(key, length));
      ByteArrayOutputStream tail = new ByteArrayOutputStream();
      store.read(key, 5, length - 5, Channels.newChannel(tail));
      assertArrayEquals(Arrays.copyOfRange(DATA, 15, 10 + length), tail.toByteArray());
      ByteBuffer buffer = ByteBuffer.allocateDirect(1000).position(100).limit(900);
      store.read(key, 60_000, buffer);
      assertEquals(900, buffer.position());
      assertEquals(ByteBuffer.wrap(DATA, 60_010, 800), buffer.position(100));
    }
    assertEquals(List.of(), store.listUploads(prefix));
  }

  @ParameterizedTest
  @EnumSource
  void listsAndDeletesKeysThatNeedEncoding(Kind kind) throws IOException {
    ObjectStore store = open(kind);
    List<String> keys =
        List.of(prefix + "a b+c/x&<y>", prefix + "a%2F?#=*~", prefix + "b/c/d", prefix + "empty");
    for (String each : keys) {
      store.put(each, new byte[each.endsWith("empty") ? 0 : 3], NONE);
    }

    assertEquals(keys, store.list(prefix));
    assertEquals(keys.subList(0, 2), store.list(prefix + "a"));
    assertEquals(keys.subList(0, 1), store.list(prefix + "a b+c/"));
    assertEquals(List.of(), store.list(prefix + "none/"));
    assertEquals(3, store.get(keys.get(1), 3).length);
    assertEquals(0, store.get(keys.get(3), 3).length);
    store.delete(List.of(keys.get(0), prefix + "never/there", keys.get(1), keys.get(3)));
    assertEquals(keys.subList(2, 3), store.list(prefix));
  }

  @ParameterizedTest
  @EnumSource
  void namesWhatIsMissingShortOrTooLarge(Kind kind) throws IOException {
    ObjectStore store = open(kind);
    String message =
        assertThrows(MissingObjectException.class, () -> store.get(key, 9)).getMessage();
    assertEquals("Cannot read " + key + " in " + store + ": the object does not exist", message);
    assertThrows(MissingObjectException.class, () -> store.read(key, 0, ByteBuffer.allocate(1)));

    store.put(key, new byte[10], NONE);
    assertThrows(EOFException.class, () -> store.read(key, 5, ByteBuffer.allocate(6)));
    assertThrows(EOFException.class, () -> store.read(key, 10, ByteBuffer.allocate(1)));
    assertFails("larger than 9 bytes", () -> store.get(key, 9));
    try (FileChannel file = segment()) {
      assertFails("local file is shorter", () -> store.put(key, file, DATA.length - 1, 2, NONE));
    }
    assertEquals(10, store.get(key, 10).length);
    store.close();
    assertFails("the store is closed", () -> store.get(key, 10));
  }

  @ParameterizedTest
  @EnumSource
  void cancelledUploadLeavesNothing(Kind kind) throws IOException {
    ObjectStore store = open(kind);
    IOException reason = new IOException("no longer the leader");
    UploadThrottle cancel =
        afterFirstPart(bytes -> {
          assertEquals(List.of(key), store.listUploads(prefix));
          assertEquals(List.of(), store.list(prefix));
          throw reason;
        });

    assertSame(reason, assertThrows(IOException.class, () -> store.put(key, DATA, cancel)));
    assertEquals(List.of(), store.listUploads(prefix));
    assertEquals(List.of(), store.list(prefix));
  }

  @ParameterizedTest
  @EnumSource(names = {"DIRECTORY", "S3"})
  void abortsOnlyTheUploadsUnderAPrefix(Kind kind) throws IOException {
    ObjectStore store = open(kind);
    UploadThrottle abort =
        afterFirstPart(bytes -> {
          assertEquals(0, store.abortUploads(prefix + "1"));
          assertEquals(1, store.abortUploads(prefix + "0/seg"));
          assertEquals(0, store.abortUploads(key));
        });

    assertFails("Cannot write " + key, () -> store.put(key, DATA, abort));
    assertEquals(List.of(), store.list(prefix));
  }

  @Test
  void lostResponsesOfAMultipartUploadLeaveOneObjectAndNoUpload() throws IOException {
    S3FaultProxy proxy = proxy();
    proxy.injectOnce("POST .*uploads", Fault.LOST_RESPONSE);
    proxy.injectOnce("partNumber=1", Fault.LOST_RESPONSE);
    proxy.injectOnce("POST .*uploadId", Fault.LOST_RESPONSE);

    open(proxy.port(), Map.of("storage.aws.checksum.check.enabled", "true")).put(key, DATA, NONE);

    assertEquals(Map.of(Fault.LOST_RESPONSE, 3), proxy.injected());
    assertArrayEquals(DATA, server().get(key));
    assertEquals(List.of(), server().unfinishedUploads());
  }

  @Test
  void storeThatVerifiesTheCrcGetsEachPartOnce() throws IOException {
    S3FaultProxy proxy = proxy();

    open(proxy.port(), Map.of()).put(key, DATA, NONE);

    // The creation, the wrong checksum, two parts, the completion and the read of the end.
    assertEquals(6, proxy.requests());
    assertArrayEquals(DATA, server().get(key));
  }

  @Test
  void survivesHangs() throws IOException {
    S3FaultProxy proxy = proxy();
    ObjectStore store = open(proxy.port(), Map.of("storage.s3.api.call.attempt.timeout", "1500"));
    proxy.injectOnce("PUT", Fault.HANG);
    proxy.injectOnce("GET", Fault.STALLED_BODY);
    ByteBuffer buffer = ByteBuffer.allocate(100_000);

    store.put(key, Arrays.copyOf(DATA, 100_000), NONE);
    store.read(key, 0, buffer);

    assertEquals(ByteBuffer.wrap(DATA, 0, 100_000), buffer.flip());
    assertEquals(Map.of(Fault.HANG, 1, Fault.STALLED_BODY, 1), proxy.injected());
  }

  @Test
  void wrongSecretAndMissingBucketAreNoMissingObject() {
    ObjectStore denied = open(server().port(), Map.of("storage.aws.secret.access.key", "wrong"));
    assertFails("SignatureDoesNotMatch", () -> denied.put(key, new byte[PART_BYTES], NONE));
    assertFails("SignatureDoesNotMatch", () -> denied.get(key, 1));
    ObjectStore lost = open(server().port(), Map.of("storage.s3.bucket.name", "other"));
    assertFails("NoSuchBucket", () -> lost.get(key, 1));
  }

  private static void assertFails(String cause, Executable call) {
    IOException failure = assertThrows(IOException.class, call);
    assertFalse(failure instanceof MissingObjectException);
    assertTrue(String.valueOf(failure.getMessage()).contains(cause), failure.getMessage());
  }

  /** Calls a throttle once, for the first block of the second part. */
  private static UploadThrottle afterFirstPart(UploadThrottle once) {
    AtomicLong acquired = new AtomicLong();
    return bytes -> {
      if (acquired.getAndAdd(bytes) == PART_BYTES && bytes > 0) {
        once.acquire(bytes);
      }
    };
  }

  private static FileChannel segment() throws IOException {
    return FileChannel.open(directory.resolve("segment"));
  }

  private static SeaweedServer server() {
    if (server == null) {
      server = SeaweedServer.start(directory.resolve("s3"));
    }
    return server;
  }

  private S3FaultProxy proxy() {
    S3FaultProxy proxy = new S3FaultProxy(server().port(), 4096);
    opened.add(proxy);
    return proxy;
  }

  private ObjectStore open(Kind kind) throws IOException {
    if (kind == Kind.DIRECTORY) {
      return open(
          Map.of(
              "storage.backend.class",
              "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
              "storage.root",
              Files.createDirectories(directory.resolve("store")).toString()));
    }
    if (kind == Kind.S3) {
      return open(server().port(), Map.of());
    }
    S3FaultProxy proxy = proxy();
    proxy.inject(
        0.06,
        Fault.INTERNAL_ERROR,
        Fault.SLOW_DOWN,
        Fault.RESET,
        Fault.LOST_RESPONSE,
        Fault.SHORT_BODY);
    opened.add(() -> assertFalse(proxy.injected().isEmpty(), "the seed gives this case no fault"));
    return open(proxy.port(), Map.of());
  }

  private ObjectStore open(int port, Map<String, String> changes) {
    Map<String, String> keys = new HashMap<>();
    SeaweedServer.brokerConfig(port)
        .forEach((name, value) -> keys.put(name.substring("rsm.config.".length()), value));
    keys.put("storage.s3.multipart.upload.part.size", Integer.toString(PART_BYTES));
    keys.putAll(changes);
    return open(keys);
  }

  private ObjectStore open(Map<String, String> keys) {
    ObjectStore store = StorageBackend.parse(keys).open();
    opened.add(store);
    return store;
  }
}
