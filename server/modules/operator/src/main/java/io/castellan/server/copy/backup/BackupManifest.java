package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.time;

import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a backup, and the records that it adds to its parent's. It is stored as JSON, so the
 * components' names must not change. Readers skip those that they do not know.
 *
 * @param parent the key of the manifest that this one continues
 * @param timeMs when the backup started
 * @param finished false for a checkpoint, from which an interrupted backup resumes
 * @param problems what a finished backup lacks
 */
record BackupManifest(
    int format,
    int number,
    @Nullable String parent,
    long timeMs,
    boolean finished,
    String clusterId,
    Map<String, StoredTopic> topics,
    List<Extent> extents,
    BackupExtras extras,
    List<String> problems) {
  static final int FORMAT = 1;

  /** A range of an object, with its CRC-32C. */
  record Blob(String key, int position, int length, int crc) {}

  /** The batches of a partition from one offset up to another. */
  record Extent(String topic, int partition, long from, long to, long maxTimestamp, Blob blob) {
    PartitionId id() {
      return new PartitionId(topic, partition);
    }
  }

  /** A partition's offsets at the time of the backup; see {@link CopyTail}. */
  record StoredLog(long start, long end, long fingerprint) {
    static final StoredLog EMPTY = new StoredLog(0, 0, CopyTail.UNKNOWN);
  }

  /**
   * A topic.
   *
   * @param since the number of its first manifest. Earlier extents of that name are another topic's
   * @param logs by partition, without those that have never been read
   */
  record StoredTopic(TopicSpec spec, int since, Map<Integer, StoredLog> logs) {
    StoredLog log(int partition) {
      return logs.getOrDefault(partition, StoredLog.EMPTY);
    }
  }

  Stream<Blob> blobs() {
    return Stream.concat(extents.stream().map(Extent::blob), extras.blobs());
  }

  String title() {
    return (finished ? "Backup " : "Checkpoint ") + number + " of " + time(timeMs);
  }
}
