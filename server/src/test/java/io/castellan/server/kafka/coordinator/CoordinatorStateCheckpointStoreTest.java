package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.derived.CheckpointKeyValueStore;
import io.castellan.server.derived.CheckpointKeyValueStoreFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorStateCheckpointStoreTest {
  private static final int PARTITION = 3;

  @TempDir Path directory;
  private final FakeCoordinatorLog log = new FakeCoordinatorLog();
  private final Map<String, String> restored = new TreeMap<>();

  @AfterEach
  void release() {
    log.content.release();
  }

  private CoordinatorStateCheckpointStore open() {
    return new CoordinatorStateCheckpointStore(
        "topic", directory.resolve("checkpoints"), log, Runnable::run, 0);
  }

  private void onRecord(long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    restored.put(
        text(key), (value == null ? "null" : text(value)) + "@" + Long.toString(timestampMs));
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes).toString();
  }

  private long nextOffset;

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private void append(long timestampMs, String key, @Nullable String value) {
    new RecordBatchBuilder(log.content)
        .baseOffset(nextOffset++)
        .append(timestampMs, bytes(key), value == null ? null : bytes(value))
        .finish();
  }

  private void appendInTransaction(String key, String value) {
    new RecordBatchBuilder(log.content)
        .baseOffset(nextOffset++)
        .producer(7, (short) 0, 0, true)
        .append(1, bytes(key), bytes(value))
        .finish();
  }

  private void endTransaction(ControlRecord.Type type) {
    new RecordBatchBuilder(log.content)
        .baseOffset(nextOffset++)
        .producer(7, (short) 0, -1, true)
        .marker(1, new ControlRecord(type, 0))
        .finish();
  }

  @Test
  void restoresLatestValueOfEveryKeyAfterRestart() {
    append(1, "a", "1");
    append(2, "b", "2");
    append(3, "a", "3");
    append(4, "b", null);
    append(5, "empty", "");
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.update(PARTITION);
    }
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      assertEquals(5, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(Map.of("a", "3@3", "empty", "@5"), restored);
  }

  @Test
  void discardedCheckpointIsNotRestoredAfterRestart() {
    append(1, "a", "1");
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.discard(PARTITION);
      assertFalse(Files.exists(directory.resolve("checkpoints")));
      checkpoints.update(PARTITION);
      assertEquals(1, checkpoints.restore(PARTITION, this::onRecord));
      checkpoints.discard(PARTITION);
    }
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      assertEquals(0, checkpoints.restore(PARTITION, this::onRecord));
    }
  }

  @Test
  void cancellingCheckpointStopsLogReadInMiddleOfBatch() {
    RecordBatchBuilder batch = new RecordBatchBuilder(log.content);
    for (int i = 0; i < 10; i++) {
      batch.append(1, bytes("key" + i), bytes("value"));
    }
    batch.finish();
    int[] checks = {0};
    LatestCoordinatorRecordsByKey latest =
        new LatestCoordinatorRecordsByKey(Long.MAX_VALUE, () -> ++checks[0] > 5);
    assertThrows(CancellationException.class, () -> latest.readLog(log, PARTITION, 0));
    assertEquals(5, latest.count());
  }

  @Test
  void checkpointUpdateReadsOnlyRecordsAppendedSinceLastCheckpoint() {
    append(1, "a", "1");
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.update(PARTITION);
      append(2, "a", null);
      append(3, "b", "3");
      checkpoints.update(PARTITION);
      assertEquals(1, log.readFrom);
      assertEquals(3, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(Map.of("b", "3@3"), restored);
  }

  @Test
  void checkpointEndsBeforeFirstOpenTransaction() {
    append(1, "a", "1");
    appendInTransaction("b", "2");
    append(3, "c", "3");
    log.stableOffset = 1;
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.update(PARTITION);
      assertEquals(1, checkpoints.restore(PARTITION, this::onRecord));
      assertEquals(Map.of("a", "1@1"), restored);

      endTransaction(ControlRecord.Type.COMMIT);
      log.stableOffset = Long.MAX_VALUE;
      checkpoints.update(PARTITION);
      assertEquals(4, checkpoints.restore(PARTITION, this::onRecord));
      assertEquals(Map.of("a", "1@1", "b", "2@1", "c", "3@3"), restored);
    }
  }

  @Test
  void ignoresCheckpointThatDoesNotMatchLog() {
    append(1, "a", "1");
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.update(PARTITION);
      // Simulate a log that was truncated and rewritten by another leader.
      log.leaderEpoch = 1;
      assertEquals(0, checkpoints.restore(PARTITION, this::onRecord));
      log.leaderEpoch = 0;
      log.topicId = new Uuid(1, 3); // Simulate a topic that was deleted and recreated.
      assertEquals(0, checkpoints.restore(PARTITION, this::onRecord));
      assertEquals(0, checkpoints.restore(PARTITION + 1, this::onRecord));
      assertEquals(Map.of(), restored);

      append(2, "b", "2");
      checkpoints.update(PARTITION);
      assertEquals(0, log.readFrom);
      assertEquals(2, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(Map.of("a", "1@1", "b", "2@2"), restored);
  }

  @Test
  void restoringFromMissingCheckpointFileDoesNotCreateIt() {
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      assertEquals(0, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertFalse(Files.exists(directory.resolve("checkpoints")));
  }

  @Test
  void createsCheckpointOnlyIfItSkipsEnoughObsoleteRecords() {
    append(1, "a", "1");
    append(2, "b", "2");
    append(3, "a", "3");
    Path file = directory.resolve("checkpoints");
    try (CoordinatorStateCheckpointStore checkpoints =
        new CoordinatorStateCheckpointStore("topic", file, log, Runnable::run, 2)) {
      checkpoints.update(PARTITION);
      assertFalse(Files.exists(file));
      append(4, "a", "4");
      checkpoints.update(PARTITION);
      assertTrue(Files.exists(file));
      assertEquals(4, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(Map.of("a", "4@4", "b", "2@2"), restored);
  }

  /**
   * Reading the log is expensive, so checkpoint updates are skipped until enough records have been
   * appended that a checkpoint could shorten loading.
   */
  @Test
  void skipsCheckpointUpdatesUntilEnoughRecordsWereAppended() {
    append(1, "a", "1");
    long minRecordsSaved = 2L * CoordinatorStateCheckpointStore.RECORDS_PER_ROUND;
    try (CoordinatorStateCheckpointStore checkpoints =
        new CoordinatorStateCheckpointStore(
            "topic", directory.resolve("checkpoints"), log, Runnable::run, minRecordsSaved)) {
      checkpoints.onRound(PARTITION);
      assertEquals(0, log.readFrom);
      log.readFrom = -1;
      checkpoints.onRound(PARTITION);
      checkpoints.onRound(PARTITION);
      assertEquals(-1, log.readFrom);
      checkpoints.onRound(PARTITION);
      assertEquals(0, log.readFrom);
    }
  }

  @Test
  void readerDetectsConcurrentCheckpointRewrite() {
    LatestCoordinatorRecordsByKey latest =
        new LatestCoordinatorRecordsByKey(Long.MAX_VALUE, () -> false);
    append(1, "a", "1");
    latest.readLog(log, PARTITION, 0);
    try (CheckpointKeyValueStore store =
        CheckpointKeyValueStoreFactory.open(directory.resolve("checkpoints"))) {
      CoordinatorCheckpoint checkpoint = new CoordinatorCheckpoint("topic", PARTITION, log, store);
      checkpoint.write(latest, 1);
      assertEquals(1, checkpoint.restore(this::onRecord));
      long offset =
          checkpoint.restore((record, key, value, timestampMs) -> checkpoint.write(latest, 2));
      assertEquals(CoordinatorCheckpoint.TORN, offset);
      assertEquals(2, checkpoint.restore(this::onRecord));
    }
  }

  @Test
  void cancelsCheckpointThatExceedsMemoryLimit() {
    append(1, "a", "1");
    append(1, "a", "2");
    append(1, "b", "3");
    LatestCoordinatorRecordsByKey latest = new LatestCoordinatorRecordsByKey(200, () -> false);
    assertThrows(CancellationException.class, () -> latest.readLog(log, PARTITION, 0));
  }

  @Test
  void restoresCheckpointWithMultipleBlocks() {
    int count = 10_000;
    RecordBatchBuilder batch = new RecordBatchBuilder(log.content);
    for (int i = 0; i < count; i++) {
      batch.append(i, bytes("key" + i), bytes("value of key " + i));
    }
    batch.finish();
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      checkpoints.update(PARTITION);
    }
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      assertEquals(1, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(count, restored.size());
    assertEquals("value of key 9999@9999", restored.get("key9999"));
  }

  @Test
  void recreatesCorruptCheckpointFile() throws IOException {
    append(1, "a", "1");
    Files.write(directory.resolve("checkpoints"), bytes("no checkpoints"));
    try (CoordinatorStateCheckpointStore checkpoints = open()) {
      assertEquals(0, checkpoints.restore(PARTITION, this::onRecord));
      checkpoints.update(PARTITION);
      assertEquals(1, checkpoints.restore(PARTITION, this::onRecord));
    }
    assertEquals(Map.of("a", "1@1"), restored);
  }
}
