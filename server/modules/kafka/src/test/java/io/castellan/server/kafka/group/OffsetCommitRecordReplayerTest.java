package io.castellan.server.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class OffsetCommitRecordReplayerTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 1);

  private final OffsetCommitRecordReplayer replayer = new OffsetCommitRecordReplayer();

  private void replay(byte[] key, byte @Nullable [] value) {
    ByteBuffer in = ByteBuffer.wrap(key);
    replayer.replay(in.getShort(), in, value == null ? null : ByteBuffer.wrap(value));
  }

  private Map<String, Map<TopicPartition, CommittedOffset>> drained() {
    Map<String, Map<TopicPartition, CommittedOffset>> drained = new HashMap<>();
    replayer.drainTo(drained::put);
    return drained;
  }

  private static byte[] value(int version, String metadata) {
    return GroupRecordSerde.serialize(
        version,
        new OffsetCommitRecord.Value(
            42, version < 3 ? -1 : 7, metadata, 1000, version == 1 ? 2000 : -1, Uuid.ZERO));
  }

  /**
   * Version 3 of the offset commit record value has a dedicated fast parser, and all other versions
   * use the general codec. Both must return the committed offset correctly.
   */
  @Test
  void readsEveryVersionOfOffsetCommitRecord() {
    for (int version = 0; version <= 4; version++) {
      for (String metadata : new String[] {"", "nöte", "long".repeat(2000)}) {
        replay(OffsetCommitRecordSerde.key("g", PARTITION), value(version, metadata));
        assertEquals(
            Map.of(
                "g",
                Map.of(
                    PARTITION,
                    new CommittedOffset(
                        42, version < 3 ? -1 : 7, metadata, 1000, version == 1 ? 2000 : -1))),
            drained(),
            "version " + version);
      }
    }
  }

  @Test
  void replaysOffsetCommitsWithLongNamesAndFromDirectBuffers() {
    String longName = "long".repeat(2000);
    replay(OffsetCommitRecordSerde.key(longName, new TopicPartition(longName, 3)), value(3, ""));
    byte[] key = OffsetCommitRecordSerde.key("g", PARTITION);
    ByteBuffer in = ByteBuffer.allocateDirect(100).put(key).flip();
    byte[] value = value(3, "note");
    replayer.replay(in.getShort(), in, ByteBuffer.allocateDirect(100).put(value).flip());
    Map<String, Map<TopicPartition, CommittedOffset>> drained = drained();
    assertEquals(
        Map.of(new TopicPartition(longName, 3), new CommittedOffset(42, 7, "", 1000, -1)),
        drained.get(longName));
    assertEquals(Map.of(PARTITION, new CommittedOffset(42, 7, "note", 1000, -1)), drained.get("g"));
  }

  @Test
  void rejectsTruncatedRecords() {
    byte[] key = OffsetCommitRecordSerde.key("g", PARTITION);
    byte[] value = value(3, "note");
    for (int bytes = 2; bytes < key.length; bytes++) {
      byte[] truncated = Arrays.copyOf(key, bytes);
      assertThrows(DecodeException.class, () -> replay(truncated, value));
    }
    for (int bytes = 2; bytes < value.length; bytes++) {
      byte[] truncated = Arrays.copyOf(value, bytes);
      assertThrows(DecodeException.class, () -> replay(key, truncated));
    }
    assertEquals(Map.of(), drained());
  }

  @Test
  void replayedOffsetsOfDifferentGroupsShareOneTopicPartitionObject() {
    replay(OffsetCommitRecordSerde.key("a", PARTITION), value(3, ""));
    replay(OffsetCommitRecordSerde.key("b", PARTITION), value(3, ""));
    replay(OffsetCommitRecordSerde.key("c", PARTITION), value(3, ""));
    replay(OffsetCommitRecordSerde.key("c", PARTITION), null);
    Map<String, Map<TopicPartition, CommittedOffset>> drained = drained();
    assertEquals(2, drained.size());
    List<TopicPartition> partitions =
        drained.values().stream().flatMap(offsets -> offsets.keySet().stream()).toList();
    assertSame(partitions.get(0), partitions.get(1));
    assertEquals(Map.of(), drained());
  }
}
