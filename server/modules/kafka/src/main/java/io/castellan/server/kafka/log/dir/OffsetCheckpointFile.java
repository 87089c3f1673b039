package io.castellan.server.kafka.log.dir;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.CheckpointFileFormat;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A checkpoint file that stores one offset per partition, as lines of topic, partition and offset.
 */
public final class OffsetCheckpointFile {
  /**
   * The topic of the entry that holds the checksum of the others. No topic can have this name, so
   * Apache Kafka ignores the entry, and drops it when it writes the file. The exception is a
   * truncation below a cleaner offset, after which the stale entry costs a compaction.
   */
  private static final String CHECKSUM = "#crc32c";

  private final CheckpointFile checkpoint;

  public OffsetCheckpointFile(Path file) {
    checkpoint = new CheckpointFile(file);
  }

  /** Reads the offsets. A missing file yields an empty map, and a damaged one throws. */
  public Map<TopicPartition, Long> read() {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    List<String> entries = new ArrayList<>();
    String checksum = null;
    for (String[] line : CheckpointFileFormat.read(checkpoint, 3)) {
      if (line[0].equals(CHECKSUM)) {
        checksum = String.join(" ", line);
        continue;
      }
      entries.add(String.join(" ", line));
      int partition = (int) CheckpointFileFormat.parseLong(line[1], checkpoint.path());
      offsets.put(
          new TopicPartition(line[0], partition),
          CheckpointFileFormat.parseLong(line[2], checkpoint.path()));
    }
    if (checksum != null && !checksum.equals(checksumOf(entries))) {
      throw StorageException.corrupt(checkpoint.path(), "the checksum does not match");
    }
    return offsets;
  }

  /** Durably replaces the checkpoint file with the given offsets, in the map's order. */
  public void write(Map<TopicPartition, Long> offsets) {
    write(offsets, false);
  }

  void write(Map<TopicPartition, Long> offsets, boolean withChecksum) {
    List<String> lines = new ArrayList<>(offsets.size());
    offsets.forEach((partition, offset) ->
        lines.add(partition.topic() + " " + partition.partition() + " " + offset));
    if (withChecksum && !lines.isEmpty()) {
      lines.add(checksumOf(lines));
    }
    checkpoint.write(CheckpointFileFormat.format(lines));
  }

  private static String checksumOf(List<String> entries) {
    return CHECKSUM + " 0 " + Integer.toUnsignedString(TextChecksum.of(String.join("\n", entries)));
  }
}
