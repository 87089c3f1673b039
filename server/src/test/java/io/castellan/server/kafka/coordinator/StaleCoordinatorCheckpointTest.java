package io.castellan.server.kafka.coordinator;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.derived.CheckpointKeyValueStore;
import io.castellan.server.derived.CheckpointKeyValueStoreFactory;
import io.castellan.server.derived.DiskBackedByteArrayMap;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.ReplicaManagerFixture;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests loading from a checkpoint after the log has changed without it: under another broker
 * release, in another log directory, or on another replica. The topic ID and the leader epoch stay
 * the same, and the log has no cleaner offset.
 */
class StaleCoordinatorCheckpointTest {
  private static final TopicPartition PARTITION = new TopicPartition("state", 0);
  private static final int OLD_HEADER_BYTES = 40;

  @TempDir Path root;

  /** Checkpoints the log up to offset 2. */
  @BeforeEach
  void writeCheckpoint() throws IOException {
    try (Broker broker = new Broker(batch(0, "a", "1"), batch(1, "b", "1"))) {
      broker.checkpoints.update(0);
    }
  }

  @Test
  void usesCheckpointIfLogHasOnlyGrown() throws IOException {
    try (Broker broker = new Broker(batch(1, "b", "1"), batch(2, "a", null), batch(3, "c", "1"))) {
      broker.assertLoads(2, Map.of("b", "1", "c", "1"));
    }
  }

  @Test
  void usesCheckpointFromReleaseThatStoredNoBatchHeader() throws IOException {
    try (CheckpointKeyValueStore file = CheckpointKeyValueStoreFactory.open(checkpointFile())) {
      DiskBackedByteArrayMap headers = file.map("prefixes");
      byte[] name = PARTITION.toString().getBytes(StandardCharsets.UTF_8);
      headers.put(name, Arrays.copyOf(requireNonNull(headers.get(name)), OLD_HEADER_BYTES));
      file.commit();
    }
    try (Broker broker = new Broker(batch(0, "a", "1"), batch(1, "b", "1"))) {
      broker.assertLoads(2, Map.of("a", "1", "b", "1"));
    }
  }

  @Test
  void ignoresCheckpointIfLaterTombstoneWasCompactedAway() throws IOException {
    try (Broker broker = brokerWithoutTombstone()) {
      broker.assertLoads(0, Map.of("b", "1", "c", "1"));
    }
  }

  @Test
  void updateRebuildsCheckpointIfLaterTombstoneWasCompactedAway() throws IOException {
    try (Broker broker = brokerWithoutTombstone()) {
      broker.checkpoints.update(0);
      broker.assertLoads(4, Map.of("b", "1", "c", "1"));
    }
  }

  @Test
  void ignoresCheckpointIfItsLastRecordWasLostAndReplaced() throws IOException {
    try (Broker broker = new Broker(batch(0, "a", "1"), batch(1, "c", "1"), batch(2, "d", "1"))) {
      broker.assertLoads(0, Map.of("a", "1", "c", "1", "d", "1"));
    }
  }

  /** Key "a" was deleted at offset 2, and compaction has removed both of its records. */
  private Broker brokerWithoutTombstone() throws IOException {
    return new Broker(batch(1, "b", "1"), batch(3, "c", "1"));
  }

  private Path checkpointFile() {
    return root.resolve("checkpoints");
  }

  private static byte[] batch(long offset, String key, @Nullable String value) {
    ByteBuf out = Unpooled.buffer();
    new RecordBatchBuilder(out)
        .baseOffset(offset)
        .append(
            1,
            key.getBytes(StandardCharsets.UTF_8),
            value == null ? null : value.getBytes(StandardCharsets.UTF_8))
        .finish();
    return ByteBufUtil.getBytes(out);
  }

  /** Leads the partition in a new log directory, with the given batches as its log. */
  private final class Broker implements AutoCloseable {
    private final ReplicaManagerFixture replicas;
    private final CoordinatorLog log;
    private final CoordinatorStateCheckpointStore checkpoints;

    Broker(byte[]... batches) throws IOException {
      Path logDir = Files.createTempDirectory(root, "logs");
      Path segment =
          Files.createDirectory(logDir.resolve(PARTITION.toString()))
              .resolve("00000000000000000000.log");
      for (byte[] batch : batches) {
        Files.write(segment, batch, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
      replicas = new ReplicaManagerFixture(List.of(logDir), Map.of("cleanup.policy", "compact"));
      assertEquals(ErrorCode.NONE, replicas.becomeLeader(PARTITION, 1));
      log =
          new PartitionBackedCoordinatorLog(
              PARTITION.topic(), replicas.replicaManager.registry(), (short) -1, 10_000, 1000);
      checkpoints =
          new CoordinatorStateCheckpointStore(
              PARTITION.topic(), checkpointFile(), log, Runnable::run, 0);
    }

    void assertLoads(long checkpointOffset, Map<String, String> state) {
      List<CoordinatorLoadResult<MapShard>> results = new ArrayList<>();
      new CoordinatorShardLoader<>(
              PARTITION.topic(), Runnable::run, MapShard::new, log, checkpoints)
          .load(0, results::add);
      assertEquals(ErrorCode.NONE, results.get(0).error());
      assertEquals(state, results.get(0).shard().state);
      assertEquals(checkpointOffset, results.get(0).checkpointOffset());
    }

    @Override
    public void close() {
      checkpoints.close();
      replicas.close();
    }
  }

  private static final class MapShard implements CoordinatorShard {
    final Map<String, String> state = new TreeMap<>();

    @Override
    public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
      state.compute(
          StandardCharsets.UTF_8.decode(key).toString(),
          (name, old) -> value == null ? null : StandardCharsets.UTF_8.decode(value).toString());
    }

    @Override
    public boolean waitsForReplicas() {
      return false;
    }

    @Override
    public boolean reloadsOnClockJump() {
      return false;
    }

    @Override
    public void onLoaded(
        int leaderEpoch,
        KeysWrittenByOpenTransactions pending,
        long nowMs,
        CoordinatorResult out) {}

    @Override
    public void onTransactionCommitted(long nowMs) {}

    @Override
    public void onUnloaded(long nowMs, CoordinatorResult out) {}

    @Override
    public long wakeAtMs() {
      return Long.MAX_VALUE;
    }

    @Override
    public void onTime(long nowMs, CoordinatorResult out) {}
  }
}
