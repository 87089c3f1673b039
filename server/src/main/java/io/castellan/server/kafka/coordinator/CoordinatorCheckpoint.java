package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.derived.CheckpointKeyValueStore;
import io.castellan.server.derived.DiskBackedByteArrayMap;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint of one coordinator partition: the latest value of every key up to an offset. Losing
 * a checkpoint only costs a full log replay. One thread writes it, and a reader detects if the
 * checkpoint is rewritten during the read.
 */
final class CoordinatorCheckpoint {
  /** Returned by {@link #restore} if the checkpoint was rewritten during the read. */
  static final long TORN = -1;

  /**
   * The size of a {@link CoordinatorLogOffsetAndEpoch} and a block count. In a checkpoint header,
   * the {@link #lastBatchHeader} follows them. Older releases do not write it, and discard a
   * checkpoint that has it.
   */
  private static final int MIN_HEADER_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  private final int partition;
  private final CoordinatorLog log;
  private final CheckpointKeyValueStore store;
  private final byte[] name;
  private final DiskBackedByteArrayMap headers;
  private final DiskBackedByteArrayMap blocks;

  /**
   * The header of a coordinator checkpoint. It identifies the log prefix that the checkpoint
   * covers, and gives the number of record blocks in the checkpoint.
   */
  private record Header(CoordinatorLogOffsetAndEpoch prefix, int blockCount) {}

  CoordinatorCheckpoint(
      String topic, int partition, CoordinatorLog log, CheckpointKeyValueStore store) {
    String name = topic + "-" + partition;
    this.partition = partition;
    this.log = log;
    this.store = store;
    this.name = name.getBytes(StandardCharsets.UTF_8);
    this.headers = store.map("prefixes");
    this.blocks = store.map(name);
  }

  /**
   * Replays the checkpoint's records into the sink, provided that the checkpoint matches the log.
   *
   * @return the offset from which to read the log; 0 if nothing was replayed; {@link #TORN} if the
   *     checkpoint was rewritten during the replay, in which case the sink must be discarded
   */
  long restore(CoordinatorRecordReplayListener sink) {
    byte[] header = headers.get(name);
    Header validHeader = parseIfValid(header);
    if (validHeader == null) {
      return 0;
    }
    for (int i = 0; i < validHeader.blockCount; i++) {
      byte[] block = blocks.get(key(i));
      if (block == null) {
        return TORN;
      }
      LatestCoordinatorRecordsByKey.read(block, sink);
    }
    return Arrays.equals(header, headers.get(name)) ? validHeader.prefix.offset() : TORN;
  }

  /** Returns whether a checkpoint is stored, whether or not it matches the log. */
  boolean exists() {
    return headers.get(name) != null;
  }

  /**
   * Invalidates a checkpoint that does not match the log. Otherwise the checkpoint could appear to
   * match by chance after the log has grown, and the coordinator would load wrong state from it.
   */
  void invalidate() {
    if (exists()) {
      headers.remove(name);
      store.commit();
    }
  }

  /**
   * Rewrites the checkpoint with the latest record of each key. The checkpoint covers the log up to
   * {@code offset}, and may also contain some records beyond it.
   */
  void write(LatestCoordinatorRecordsByKey latest, long offset) {
    // Remove the header first, so that concurrent readers can tell that the checkpoint is being
    // rewritten.
    headers.remove(name);
    blocks.clear();
    CoordinatorLogOffsetAndEpoch prefix = log.prefix(partition, offset);
    if (prefix != null) {
      int[] count = {0};
      latest.forEachBlock(block -> blocks.put(key(count[0]++), block));
      headers.put(name, encodeHeader(prefix, count[0]));
    }
    store.commit();
  }

  private static byte[] key(int block) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(block).array();
  }

  /**
   * Parses a checkpoint's header. Returns null if the header is missing, or if the checkpoint was
   * built from different log contents.
   */
  private @Nullable Header parseIfValid(byte @Nullable [] header) {
    if (header == null || header.length < MIN_HEADER_BYTES) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(header);
    CoordinatorLogOffsetAndEpoch prefix =
        new CoordinatorLogOffsetAndEpoch(
            new Uuid(in.getLong(), in.getLong()), in.getLong(), in.getInt(), in.getLong());
    int blockCount = in.getInt();
    if (!prefix.equals(log.prefix(partition, prefix.offset()))) {
      return null;
    }
    boolean lastBatchMatches =
        !in.hasRemaining() || in.equals(ByteBuffer.wrap(lastBatchHeader(prefix)));
    return lastBatchMatches ? new Header(prefix, blockCount) : null;
  }

  /**
   * Returns the header of the last record batch that a checkpoint covers. The offset and the leader
   * epoch alone do not identify that batch. A power failure can lose the end of a log but keep its
   * checkpoint, and Apache Kafka may then write other records there in the same leader epoch.
   */
  private byte[] lastBatchHeader(CoordinatorLogOffsetAndEpoch prefix) {
    return log.batchHeader(partition, prefix.offset() - 1);
  }

  private byte[] encodeHeader(CoordinatorLogOffsetAndEpoch prefix, int blockCount) {
    byte[] lastBatchHeader = lastBatchHeader(prefix);
    return ByteBuffer.allocate(MIN_HEADER_BYTES + lastBatchHeader.length)
        .putLong(prefix.topicId().mostSignificantBits())
        .putLong(prefix.topicId().leastSignificantBits())
        .putLong(prefix.startOffset())
        .putInt(prefix.leaderEpoch())
        .putLong(prefix.offset())
        .putInt(blockCount)
        .put(lastBatchHeader)
        .array();
  }
}
