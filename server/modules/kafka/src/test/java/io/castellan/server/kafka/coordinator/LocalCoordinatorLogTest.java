package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.ReplicaManagerFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how reads of a coordinator log report on-disk corruption. */
class LocalCoordinatorLogTest {
  private static final TopicPartition PARTITION = new TopicPartition("internal", 0);

  /** Byte positions of fields in a batch header. */
  private static final int MAGIC_POSITION = 16;

  private static final int LAST_OFFSET_DELTA_POSITION = 23;

  @TempDir Path dir;
  private ReplicaManagerFixture partitions;
  private CoordinatorLog log;

  @BeforeEach
  void writeTwoBatches() {
    partitions = new ReplicaManagerFixture(List.of(dir), Map.of());
    log =
        new LocalCoordinatorLog(
            PARTITION.topic(),
            partitions.replicaManager.registry(),
            PartitionAppendRequest.ACKS_ALL,
            1000,
            1);
    partitions.becomeLeader(PARTITION, 1);
    partitions.append(PARTITION, "first");
    partitions.append(PARTITION, "second");
  }

  @AfterEach
  void close() {
    partitions.close();
  }

  @Test
  void readDeliversRecordBatchesOneAtATime() {
    assertEquals(List.of(0L, 1L), read(ErrorCode.NONE));
  }

  @Test
  void corruptBatchHeaderIsDamage() throws IOException {
    corrupt(MAGIC_POSITION, (byte) 99);
    assertEquals(List.of(), read(ErrorCode.CORRUPT_MESSAGE));
  }

  @Test
  void offsetBeyondLogEndIsDamage() throws IOException {
    corrupt(LAST_OFFSET_DELTA_POSITION, (byte) 1);
    read(ErrorCode.CORRUPT_MESSAGE);
  }

  @Test
  void corruptHeaderWithinAReadIsDamage() throws IOException {
    log =
        new LocalCoordinatorLog(
            PARTITION.topic(),
            partitions.replicaManager.registry(),
            PartitionAppendRequest.ACKS_ALL,
            1000,
            10_000);
    int twoBatches = (int) Files.size(segment());
    partitions.append(PARTITION, "third");
    corrupt(twoBatches + MAGIC_POSITION, (byte) 99);
    read(ErrorCode.CORRUPT_MESSAGE);
  }

  private List<Long> read(ErrorCode expected) {
    List<Long> offsets = new ArrayList<>();
    assertEquals(expected, log.read(0, batches -> offsets.add(batches.getLong(0))));
    return offsets;
  }

  private Path segment() {
    return dir.resolve(PARTITION + "/00000000000000000000.log");
  }

  private void corrupt(int position, byte value) throws IOException {
    try (FileChannel file = FileChannel.open(segment(), StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {value}), position);
    }
  }
}
