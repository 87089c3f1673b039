package io.castellan.server.kafka.tier.layout;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.objectstore.MissingObjectException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What reads and searches return, from intact and from damaged objects. */
class RemoteReadTest {
  private static final int BATCH_BYTES = 334;
  private static final AbortedTxn TXN = new AbortedTxn(9, 50, 120, 121);

  /** Offsets 100 to 219 in four blocks, with a batch across each boundary. */
  private final TestSegment local = new TestSegment(100).batches(12, 20).aborted(TXN);

  private StorageFixture fixture;
  private RemoteStorage storage;
  private RemoteSegment segment;

  @BeforeEach
  void upload(@TempDir Path directory) throws IOException {
    fixture = new StorageFixture(directory);
    storage = fixture.open();
    segment = fixture.copy(storage, local);
  }

  private static byte[] fromBatch(TestSegment source, int batch) {
    return Arrays.copyOfRange(source.log(), source.positions.get(batch), source.log().length);
  }

  @Test
  void startsAtTheBatchThatHasTheOffset() throws IOException {
    for (int offset = 100; offset < 220; offset += 3) {
      assertArrayEquals(
          fromBatch(local, (offset - 100) / 10), StorageFixture.readAll(storage, segment, offset));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "667, false, 999, 1",
    "668, false, 999, 2",
    "333, false, 999, 0",
    "0, true, 999, 1",
    "9999, true, 120, 2",
    "9999, true, 119, 1",
    "9999, true, 105, 0",
    "9999, true, 999, 4"
  })
  void stopsAtALimitOrTheEndOfAFile(int maxBytes, boolean minOneBatch, long maxOffset, int batches)
      throws IOException {
    RemoteRead read = storage.read(segment, 100, maxBytes, minOneBatch, maxOffset, List.of());

    assertEquals(100 + 10 * batches, read.nextOffset());
    assertArrayEquals(Arrays.copyOf(local.log(), batches * BATCH_BYTES), StorageFixture.take(read));
  }

  @Test
  void readsGapsOldFormatsAndBatchesOfSeveralBlocks() throws IOException {
    TestSegment old =
        new TestSegment(1000)
            .gap(5)
            .batch(20, 0, 0, Compression.NONE)
            .batch(20, 100, 1, Compression.GZIP)
            .gap(10)
            .batch(400, 200, 2, Compression.NONE)
            .batch(20, 300, 1, Compression.NONE)
            .gap(7);
    RemoteSegment remote = fixture.copy(storage, old);

    assertArrayEquals(fromBatch(old, 2), StorageFixture.readAll(storage, remote, 1027));
    assertArrayEquals(fromBatch(old, 1), StorageFixture.readAll(storage, remote, 1020));
    assertArrayEquals(old.log(), StorageFixture.readAll(storage, remote, 1000));
    assertEquals(new RemoteRead(null, 1062), StorageFixture.read(storage, remote, 1057, 1));
    assertEquals(new TimestampAndOffset(130, 1018, -1), storage.findTimestamp(remote, 125, 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void passesOverASegmentThatCompactionEmptied(boolean compression) throws IOException {
    RemoteStorage configured = fixture.open("compression.enabled=" + compression);
    RemoteSegment empty = fixture.copy(configured, new TestSegment(500).gap(10));

    assertEquals(new RemoteRead(null, 510), StorageFixture.read(configured, empty, 500, 1));
    assertEquals(new RemoteRead(null, 510), StorageFixture.read(configured, empty, 505, 1));
    assertNull(configured.findTimestamp(empty, 0, 0));
  }

  @Test
  void searchesByTimestamp() throws IOException {
    TestSegment unordered = new TestSegment(0);
    for (long first : new long[] {100, 500, 200, 900, 900, 300}) {
      unordered.batch(20, first, 2, Compression.NONE);
    }
    RemoteSegment remote = fixture.copy(storage, unordered);

    assertEquals(new TimestampAndOffset(100, 0, -1), storage.findTimestamp(remote, 0, 0));
    assertEquals(new TimestampAndOffset(500, 10, -1), storage.findTimestamp(remote, 250, 0));
    assertEquals(new TimestampAndOffset(250, 25, -1), storage.findTimestamp(remote, 250, 20));
    assertEquals(new TimestampAndOffset(920, 32, -1), storage.findTimestamp(remote, 911, 0));
    assertNull(storage.findTimestamp(remote, 991, 0));
    assertEquals(new TimestampAndOffset(990, 39, -1), storage.findTimestamp(remote, 990, 0));
    assertEquals(new TimestampAndOffset(990, 49, -1), storage.findTimestamp(remote, 990, 40));
    assertNull(storage.findTimestamp(remote, 990, 50));
  }

  @Test
  void returnsTheOtherIndexes() throws IOException {
    fixture.requests.clear();
    assertEquals(List.of(), storage.abortedTxns(new TestSegment(0).batches(1, 1).metadata()));
    assertEquals(List.of(), fixture.requests);

    assertEquals(List.of(TXN), storage.abortedTxns(segment));
    assertEquals("snapshot", new String(storage.producerSnapshot(segment), StandardCharsets.UTF_8));
    assertEquals("epochs", new String(storage.leaderEpochs(segment), StandardCharsets.UTF_8));
  }

  /** The first and the last batch, and one across a block boundary. */
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 11})
  void damagedBatchEndsTheGoodDataAndIsNotCached(int batch) throws IOException {
    Path log = fixture.object(segment, ObjectKeys.LOG);
    // The offset up and down, the length, the magic, the CRC, the last offset's delta, a record.
    int[][] changes = {
      {0, 1}, {7, 1}, {7, -1}, {7, 20}, {8, 128}, {10, 8}, {11, -1}, {16, -1}, {18, 1}, {26, -1},
      {300, 1}
    };
    for (int[] change : changes) {
      byte[] bytes = local.log();
      bytes[batch * BATCH_BYTES + change[0]] += (byte) change[1];
      Files.write(log, bytes);
      RemoteStorage fresh = fixture.open();
      ByteArrayOutputStream good = new ByteArrayOutputStream();

      assertThrows(
          DamageException.class,
          () -> {
            for (long offset = 100; offset < 220; ) {
              RemoteRead read = StorageFixture.read(fresh, segment, offset, 9999);
              offset = read.nextOffset();
              good.write(StorageFixture.take(read));
            }
          });
      assertArrayEquals(Arrays.copyOf(local.log(), batch * BATCH_BYTES), good.toByteArray());
      assertThrows(
          DamageException.class, () -> StorageFixture.read(fresh, segment, 105 + 10 * batch, 1));

      Files.write(log, local.log());
      assertArrayEquals(local.log(), StorageFixture.readAll(fresh, segment, 100));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {ObjectKeys.LOG, ObjectKeys.INDEXES, ObjectKeys.MANIFEST})
  void missingShortOrZeroedObjectFailsUntilItIsRestored(String suffix) throws IOException {
    Path object = fixture.object(segment, suffix);
    byte[] intact = Files.readAllBytes(object);

    Files.delete(object);
    assertThrows(MissingObjectException.class, () -> StorageFixture.read(storage, segment, 215, 1));
    Files.write(object, Arrays.copyOf(intact, 40));
    assertThrows(IOException.class, () -> StorageFixture.read(storage, segment, 215, 1));
    Files.write(object, new byte[intact.length]);
    assertThrows(DamageException.class, () -> StorageFixture.read(storage, segment, 215, 1));

    Files.write(object, intact);
    assertArrayEquals(fromBatch(local, 11), StorageFixture.readAll(storage, segment, 215));
  }

  @Test
  void damagedManifestNeverGivesWrongData() throws IOException {
    Path manifest = fixture.object(segment, ObjectKeys.MANIFEST);
    String intact = Files.readString(manifest);
    String[][] changes = {
      {"\"version\":\"1\"", "\"version\":\"2\""},
      {"\"originalFileSize\":4008", "\"originalFileSize\":3674"},
      {"\"originalChunkSize\":4194304", "\"originalChunkSize\":0"},
      {"\"compression\":false", "\"compression\":true"},
      {"\"size\":34", "\"size\":0"},
      {"\"size\":34", "\"size\":-1"},
      {"\"size\":34", "\"size\":2000000000"},
      {"\"transaction\":{", "\"transactiom\":{"}
    };
    for (String[] change : changes) {
      Files.writeString(manifest, intact.replace(change[0], change[1]));
      assertThrows(IOException.class, () -> storage.abortedTxns(segment), change[1]);
    }
    Files.writeString(manifest, intact);
    assertEquals(List.of(TXN), storage.abortedTxns(segment));
  }

  @Test
  void indexesWithoutChecksumsAreCheckedAgainstTheLog() throws IOException {
    fixture.removeChecksums(segment);
    Path indexes = fixture.object(segment, ObjectKeys.INDEXES);
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(indexes));
    // The offset entries point at a later batch, into a batch, or outside the log.
    int[] positions = {11 * BATCH_BYTES, 777, -5, 99_999};
    for (int entry = 0; entry < 11; entry++) {
      bytes.putInt(entry * 8 + 4, positions[entry % 4]);
    }
    // The time entries point at the last batch, and the abort marker lies in a later segment.
    for (int entry = 0; entry < 12; entry++) {
      bytes.putInt(88 + entry * 12 + 8, 119);
    }
    bytes.putLong(bytes.limit() - 16, 220);
    Files.write(indexes, bytes.array());

    for (int batch = 11; batch >= 0; batch--) {
      assertArrayEquals(
          fromBatch(local, batch), StorageFixture.readAll(storage, segment, 105 + 10 * batch));
    }
    assertEquals(new TimestampAndOffset(1550, 155, -1), storage.findTimestamp(segment, 1550, 0));
    assertThrows(DamageException.class, () -> storage.abortedTxns(segment));
  }
}
