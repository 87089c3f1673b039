package io.castellan.server.kafka.log;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.storage.Checkpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A checkpoint file that stores one offset per partition, as lines of topic, partition and offset.
 */
final class OffsetCheckpoint {
  private final Checkpoint checkpoint;

  OffsetCheckpoint(Path file) {
    checkpoint = new Checkpoint(file);
  }

  /** Reads the offsets. A missing file yields an empty map. */
  Map<TopicPartition, Long> read() {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (String[] line : CheckpointText.read(checkpoint, 3)) {
      int partition = (int) CheckpointText.number(line[1], checkpoint.path());
      offsets.put(
          new TopicPartition(line[0], partition),
          CheckpointText.number(line[2], checkpoint.path()));
    }
    return offsets;
  }

  /** Durably replaces the file. */
  void write(Map<TopicPartition, Long> offsets) {
    List<String> lines = new ArrayList<>(offsets.size());
    new TreeMap<>(offsets)
        .forEach(
            (partition, offset) ->
                lines.add(partition.topic() + " " + partition.partition() + " " + offset));
    checkpoint.write(CheckpointText.of(lines));
  }
}
