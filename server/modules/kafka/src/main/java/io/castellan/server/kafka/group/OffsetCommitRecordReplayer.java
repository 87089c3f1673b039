package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Replays offset commit records into one map per group. Equal strings and partitions share one
 * object. Not thread-safe.
 *
 * <p>The log may hold millions of records, and clients wait while it loads. The general codec is
 * slow until the JIT compiler has warmed up, which takes millions of records. The record format
 * used since Kafka 2.1 therefore has a dedicated fast parser, and only other versions use the
 * general codec.
 */
final class OffsetCommitRecordReplayer {
  /**
   * The maximum length of a string that is parsed directly, for speed. Longer strings go through
   * the general codec, which validates their UTF-8 encoding.
   */
  private static final int MAX_FAST_PATH_STRING_BYTES = 4096;

  /**
   * The version of the offset commit record value that has a fast, hand-written parser. Other
   * versions use the general codec.
   */
  private static final short FAST_PATH_VALUE_VERSION = 3;

  private final Map<String, Map<TopicPartition, CommittedOffset>> byGroup = new HashMap<>();
  private final Map<TopicPartition, TopicPartition> partitions = new HashMap<>();
  private final CachedStringReader groups = new CachedStringReader();
  private final CachedStringReader topics = new CachedStringReader();
  private final CachedStringReader metadataStrings = new CachedStringReader();
  private long heapBytes;

  /**
   * Reads strings from records. If a string has the same bytes as the previous one, the previous
   * String object is reused.
   */
  private static final class CachedStringReader {
    private byte[] bytes = {};
    private String text = "";

    /**
     * Reads a string with an int16 length prefix. Returns null if the length is invalid or too
     * large for this fast parser. The buffer position is then undefined, and the caller must use
     * the full record decoder.
     */
    @Nullable String read(ByteBuffer in) {
      int size = in.remaining() < Short.BYTES ? -1 : in.getShort();
      if (size < 0 || size > Math.min(in.remaining(), MAX_FAST_PATH_STRING_BYTES)) {
        return null;
      }
      int from = in.arrayOffset() + in.position();
      if (!Arrays.equals(bytes, 0, bytes.length, in.array(), from, from + size)) {
        bytes = Arrays.copyOfRange(in.array(), from, from + size);
        text = new String(bytes, StandardCharsets.UTF_8);
      }
      in.position(in.position() + size);
      return text;
    }
  }

  /**
   * Replays one offset commit record.
   *
   * @param version the key version, already consumed from the key
   * @param value null for a tombstone
   */
  void replay(short version, ByteBuffer key, @Nullable ByteBuffer value) {
    int start = key.position();
    String group = key.hasArray() ? groups.read(key) : null;
    String topic = group == null ? null : topics.read(key);
    if (group != null && topic != null && key.remaining() == Integer.BYTES) {
      replay(group, new TopicPartition(topic, key.getInt()), value);
      return;
    }
    OffsetCommitRecord.Key parsedKey =
        GroupRecordSerde.read(
            OffsetCommitRecord.Key.class, version, Unpooled.wrappedBuffer(key.position(start)));
    replay(parsedKey.group(), new TopicPartition(parsedKey.topic(), parsedKey.partition()), value);
  }

  private void replay(String group, TopicPartition partition, @Nullable ByteBuffer value) {
    CommittedOffset offset = value == null ? null : read(value);
    Map<TopicPartition, CommittedOffset> offsets = byGroup.get(group);
    if (offsets == null) {
      offsets = new HashMap<>();
      byGroup.put(group, offsets);
      heapBytes += groupBytes(group);
    }
    CommittedOffset before =
        offset == null
            ? offsets.remove(partition)
            : offsets.put(partitions.computeIfAbsent(partition, same -> same), offset);
    heapBytes += bytes(partition, offset) - bytes(partition, before);
    if (offsets.isEmpty()) {
      // Until it is compacted, the log can name far more deleted groups than the heap holds.
      byGroup.remove(group);
      heapBytes -= groupBytes(group);
    }
  }

  private static long groupBytes(String group) {
    return ClassicGroup.EMPTY_BYTES + HeapSize.ofString(group);
  }

  private static long bytes(TopicPartition partition, @Nullable CommittedOffset offset) {
    return offset == null ? 0 : GroupBudget.offsetBytes(partition, offset);
  }

  /** Estimates the heap that the replayed offsets and their groups will hold. */
  long heapBytes() {
    return heapBytes;
  }

  private CommittedOffset read(ByteBuffer value) {
    int start = value.position();
    if (value.hasArray()
        && value.remaining() > Short.BYTES + Long.BYTES + Integer.BYTES
        && value.getShort() == FAST_PATH_VALUE_VERSION) {
      long offset = value.getLong();
      int leaderEpoch = value.getInt();
      String metadata = metadataStrings.read(value);
      if (metadata != null && value.remaining() == Long.BYTES) {
        return new CommittedOffset(offset, leaderEpoch, metadata, value.getLong(), -1);
      }
    }
    return OffsetCommitRecordSerde.readOffset(Unpooled.wrappedBuffer(value.position(start)));
  }

  /**
   * Passes all replayed offsets to the sink, which takes ownership of the maps, and resets this
   * replayer.
   */
  void drainTo(BiConsumer<String, Map<TopicPartition, CommittedOffset>> sink) {
    byGroup.forEach(sink);
    heapBytes = 0;
    byGroup.clear();
    partitions.clear();
  }
}
