package io.castellan.server.kafka.tier.layout;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.Varint;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DamageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The objects' names and contents, their deletion, and the settings. */
class ObjectLayoutTest {
  private static final String DIRECTORY = "orders-0123456789abcdefghijkA/7/";
  private static final String PATH = DIRECTORY + "00000000000000000100-AAAAAAAAAAEAAAAAAAAAZA";

  private final TestSegment local =
      new TestSegment(100).batches(20, 20).aborted(new AbortedTxn(9, 50, 120, 121));

  @TempDir Path directory;
  private StorageFixture fixture;

  @BeforeEach
  void createStore() throws IOException {
    fixture = new StorageFixture(directory);
  }

  @Test
  void writesThreeObjectsWithTheManifestLast() throws IOException {
    TestSegment small = new TestSegment(100).batches(2, 20);
    assertNull(
        fixture.copy(fixture.open("key.prefix=a/b-", "chunk.size=500"), small).customMetadata());

    String stem = "a/b-" + PATH;
    assertEquals(
        List.of(stem + ".log", stem + ".indexes", stem + ".rsm-manifest"), fixture.requests);
    assertArrayEquals(small.log(), Files.readAllBytes(fixture.root.resolve(stem + ".log")));
    String indexes =
        Files.readString(fixture.root.resolve(stem + ".indexes"), StandardCharsets.ISO_8859_1);
    assertEquals("snapshotepochs", indexes.substring(8 + 24));
    assertEquals(
        """
        {"version":"1",
        "chunkIndex":{"type":"fixed","originalChunkSize":500,"originalFileSize":668,
          "transformedChunkSize":500,"finalTransformedChunkSize":168},
        "segmentIndexes":{"offset":{"position":0,"size":8},"timestamp":{"position":8,"size":24},
          "producerSnapshot":{"position":32,"size":8},"leaderEpoch":{"position":40,"size":6},
          "transaction":null},
        "compression":false,
        "remoteLogSegmentMetadata":{
          "remoteLogSegmentId":{
            "topicIdPartition":{"topicId":"0123456789abcdefghijkA",
              "topicPartition":{"topic":"orders","partition":7}},
            "id":"AAAAAAAAAAEAAAAAAAAAZA"},
          "startOffset":100,"endOffset":119,"maxTimestampMs":1190,"brokerId":2,
          "eventTimestampMs":1234,"segmentLeaderEpochs":{"3":100},"indexChecksums":{}}}
        """
            .replaceAll("\\s", ""),
        Files.readString(fixture.root.resolve(stem + ".rsm-manifest"))
            .replaceFirst("(Checksums\":\\{)[^}]+", "$1"));
  }

  @Test
  void readsAndWritesTheSizesOfCompressedChunks() throws IOException {
    // The frame holds 3 sizes with base 10 and width 1: 10, 20 and 30.
    String chunkIndex =
        """
        "chunkIndex":{"type":"variable","originalChunkSize":100,"originalFileSize":250,\
        "transformedChunks":"KLUv/SAPeQAAAAAAAwAAAAoBAAoAAAAe"}\
        """;
    String json =
        """
        {"version":"1",%s,"compression":true,"encryption":null,"segmentIndexes":{
          "offset":{"position":0,"size":1},"timestamp":{"position":1,"size":1},
          "producerSnapshot":{"position":2,"size":1},"leaderEpoch":{"position":3,"size":1},
          "transaction":{"position":4,"size":1}}}\
        """
            .formatted(chunkIndex);

    Manifest manifest = Manifest.parse("key", json.getBytes(StandardCharsets.UTF_8), 250);

    assertEquals(
        List.of(0L, 10L, 30L, 60L),
        Stream.of(0, 1, 2, 3).map(manifest.chunks()::position).toList());
    assertEquals(new Manifest.Range(4, 1, -1), manifest.indexes().get(IndexType.TRANSACTION));
    assertTrue(
        new String(manifest.toJson(local.metadata()), StandardCharsets.UTF_8).contains(chunkIndex));
  }

  @ParameterizedTest
  @ValueSource(ints = {255, 256, 65_536, 1 << 24})
  void chunkSizesSurviveInEveryWidth(int spread) throws IOException {
    Manifest.Range empty = new Manifest.Range(0, 0, 0);
    Map<IndexType, Manifest.Range> indexes = new EnumMap<>(IndexType.class);
    Stream.of(IndexType.values()).forEach(type -> indexes.put(type, empty));
    ChunkIndex chunks = ChunkIndex.variable(100, 300, new int[] {7 + spread, 7, 1});

    byte[] json = new Manifest(chunks, indexes, true, null).toJson(local.metadata());

    ChunkIndex parsed = Manifest.parse("key", json, 300).chunks();
    assertEquals(List.of(7 + spread, 7, 1), Stream.of(0, 1, 2).map(parsed::storedSize).toList());
  }

  @Test
  void customMetadataFindsASegmentAfterThePrefixChanges() throws IOException {
    RemoteSegment segment =
        fixture.copy(
            fixture.open(
                "key.prefix=old/",
                "custom.metadata.fields.include=OBJECT_KEY, REMOTE_SIZE,OBJECT_PREFIX"),
            local);

    ByteBuf expected = Unpooled.buffer().writeBytes(new byte[] {3, 0, 2});
    Varint.writeLong(
        expected,
        StorageFixture.files(fixture.root).stream()
            .mapToLong(file -> file.toFile().length())
            .sum());
    expected.writeBytes(new byte[] {1, 5, 5}).writeCharSequence("old/", StandardCharsets.UTF_8);
    expected.writeByte(2).writeByte(PATH.length() + 1).writeByte(PATH.length() + 1);
    expected.writeCharSequence(PATH, StandardCharsets.UTF_8);
    assertEquals(Bytes.copyOf(expected), segment.customMetadata());
    RemoteStorage moved = fixture.open("key.prefix=new/");
    assertArrayEquals(local.log(), StorageFixture.readAll(moved, segment, 100));
    RemoteSegment foreign = segment.withCustomMetadata(Bytes.wrap(new byte[] {1, 1, 99}));
    assertThrows(IOException.class, () -> moved.inventory().stem(foreign));
    moved.inventory().delete(moved.inventory().stem(segment));
    assertEquals(List.of(), StorageFixture.files(fixture.root));
  }

  @Test
  void listsAndDeletesObjectsAndUnfinishedUploads() throws IOException {
    RemoteStorage storage = fixture.open();
    RemoteSegment segment = fixture.copy(storage, local);
    StoredSegment orphan = new StoredSegment(TestSegment.PARTITION, 500, new Uuid(-1, -1));
    Files.createFile(
        fixture.root.resolve(
            new ObjectKeys("").stem(orphan) + ".log." + "0".repeat(36) + ".upload"));
    Path notes = Files.createFile(fixture.root.resolve(DIRECTORY + "notes.txt"));
    Path neighbour = fixture.root.resolve(DIRECTORY.replace("/7/", "/70/"));
    neighbour = Files.createFile(Files.createDirectory(neighbour).resolve("kept"));

    assertEquals(
        List.of(new StoredSegment(TestSegment.PARTITION, 100, segment.id()), orphan),
        storage.inventory().list(TestSegment.PARTITION));
    StoreInventory inventory = storage.inventory();
    inventory.delete(inventory.stem(orphan));
    inventory.delete(inventory.stem(segment));
    inventory.delete(inventory.stem(segment));
    assertEquals(Set.of(notes, neighbour), Set.copyOf(StorageFixture.files(fixture.root)));
  }

  @ParameterizedTest
  @ValueSource(ints = {300, 3000, 100_000})
  void compressesEachChunk(int chunkBytes) throws IOException {
    RemoteSegment segment =
        fixture.copy(fixture.open("compression.enabled=true", "chunk.size=" + chunkBytes), local);

    assertEquals(List.of(), StorageFixture.files(fixture.cache));
    Path log = fixture.object(segment, ObjectKeys.LOG);
    assertTrue(Files.size(log) < local.log().length * 0.8);
    assertArrayEquals(local.log(), StorageFixture.readAll(fixture.open(), segment, 100));
    Files.write(log, new byte[(int) Files.size(log)]);
    assertThrows(DamageException.class, () -> StorageFixture.readAll(fixture.open(), segment, 100));
  }

  @Test
  void heuristicLeavesCompressedBatchesAlone() throws IOException {
    RemoteStorage storage =
        fixture.open("compression.enabled=true", "compression.heuristic.enabled=true");
    TestSegment gzip = new TestSegment(0).batch(20, 0, 2, Compression.GZIP);

    assertArrayEquals(
        gzip.log(),
        Files.readAllBytes(fixture.object(fixture.copy(storage, gzip), ObjectKeys.LOG)));
    assertTrue(
        Files.size(fixture.object(fixture.copy(storage, local), ObjectKeys.LOG))
            < local.log().length);
  }

  @Test
  void encryptsTheLogAndTheIndexes() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    // The smallest size that the padding allows is the quickest to generate.
    generator.initialize(1344);
    KeyPair pair = generator.generateKeyPair();
    String publicKey = pem("PUBLIC KEY", pair.getPublic().getEncoded());
    String privateKey = pem("PRIVATE KEY", pair.getPrivate().getEncoded());
    for (boolean compression : List.of(false, true)) {
      RemoteStorage storage = encrypting("one", publicKey, privateKey, compression);
      RemoteSegment segment = fixture.copy(storage, local);

      assertArrayEquals(local.log(), StorageFixture.readAll(storage, segment, 100));
      assertEquals(List.of(new AbortedTxn(9, 50, 120, 121)), storage.abortedTxns(segment));
      assertEquals(new TimestampAndOffset(2000, 200, -1), storage.findTimestamp(segment, 2000, 0));
      Path indexes = fixture.object(segment, ObjectKeys.INDEXES);
      assertFalse(Files.readString(indexes, StandardCharsets.ISO_8859_1).contains("snapshot"));
      assertFails("Set rsm.config.encryption.enabled", fixture.open(), segment);
      assertFails("does not have one", encrypting("two", publicKey, privateKey, false), segment);
      Path log = fixture.object(segment, ObjectKeys.LOG);
      byte[] bytes = Files.readAllBytes(log);
      bytes[20] ^= 1;
      Files.write(log, bytes);
      assertFails("is damaged", encrypting("one", publicKey, privateKey, false), segment);
    }
    assertThrows(ConfigException.class, () -> encrypting("one", privateKey, publicKey, false));
  }

  private static void assertFails(String reason, RemoteStorage storage, RemoteSegment segment) {
    IOException e =
        assertThrows(IOException.class, () -> StorageFixture.readAll(storage, segment, 100));
    assertTrue(String.valueOf(e.getMessage()).contains(reason), e.getMessage());
  }

  private RemoteStorage encrypting(
      String id, String publicKey, String privateKey, boolean compression) {
    return fixture.open(
        "chunk.size=400",
        "compression.enabled=" + compression,
        "encryption.enabled=true",
        "encryption.key.pair.id=" + id,
        "encryption.key.pairs=" + id,
        "encryption.key.pairs." + id + ".public.key.file=" + publicKey,
        "encryption.key.pairs." + id + ".private.key.file=" + privateKey);
  }

  private String pem(String type, byte[] content) throws IOException {
    String text =
        "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
            .formatted(type, Base64.getMimeEncoder().encodeToString(content));
    return Files.writeString(directory.resolve(type), text).toString();
  }

  @Test
  void limitsTheUploadRate() throws IOException {
    RemoteStorage storage = fixture.open("upload.rate.limit.bytes.per.second=1048576");
    TestSegment large = new TestSegment(0).batches(1, 10_486);
    long start = System.nanoTime();

    fixture.copy(storage, large);

    assertTrue(System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(100));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "chunk.size=0",
        "chunk.size=4MiB",
        "segment.format=iceberg",
        "compression.enabled=yes",
        "compression.heuristic.enabled=true",
        "custom.metadata.fields.include=COLOUR",
        "fetch.chunk.cache.size=-2",
        "upload.rate.limit.bytes.per.second=1"
      })
  void refusesABadSettingByName(String setting) {
    String message =
        String.valueOf(
            assertThrows(ConfigException.class, () -> fixture.open(setting)).getMessage());
    assertTrue(
        message.contains("rsm.config." + setting.substring(0, setting.indexOf('='))), message);
  }

  @Test
  void namesTheSettingsWithoutEffect() {
    assertEquals(
        List.of("encryption.key.pairs", "fetch.chunk.cache.class"),
        RemoteStorage.check(
            Map.of(
                "storage.root",
                "x",
                "chunk.size",
                "1",
                "fetch.chunk.cache.class",
                "x",
                "encryption.key.pairs",
                "x")));
  }
}
