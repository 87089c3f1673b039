package io.castellan.server.kafka.log.dir;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.CheckpointFileFormat;
import io.castellan.server.storage.CheckpointFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A checkpoint file that stores one offset per partition, as lines of topic, partition and offset.
 */
public final class OffsetCheckpointFile {
  private final CheckpointFile checkpoint;

  public OffsetCheckpointFile(Path file) {
    checkpoint = new CheckpointFile(file);
  }

  /** Reads the offsets. A missing file yields an empty map. */
  public Map<TopicPartition, Long> read() {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (String[] line : CheckpointFileFormat.read(checkpoint, 3)) {
      int partition = (int) CheckpointFileFormat.parseLong(line[1], checkpoint.path());
      offsets.put(
          new TopicPartition(line[0], partition),
          CheckpointFileFormat.parseLong(line[2], checkpoint.path()));
    }
    return offsets;
  }

  /** Durably replaces the checkpoint file with the given offsets, in the map's order. */
  public void write(Map<TopicPartition, Long> offsets) {
    List<String> lines = new ArrayList<>(offsets.size());
    offsets.forEach(
        (partition, offset) ->
            lines.add(partition.topic() + " " + partition.partition() + " " + offset));
    checkpoint.write(CheckpointFileFormat.format(lines));
  }
}
