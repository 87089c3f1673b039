package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents the creation of an empty log in place of one that this broker should have. If an empty
 * replica became leader, the followers would truncate their logs.
 *
 * <p>If a log directory was offline at startup, the missing log may be in that directory. As in
 * Apache Kafka, no log is created in this case, even for a follower. Otherwise the partition would
 * have two logs once the disk is back.
 *
 * <p>After a disk is replaced, Apache Kafka may lead with an empty log. Castellan creates the log
 * only as a follower, once another replica leads the partition. Until then, an empty log could be
 * mistaken for the original one.
 *
 * <p>This rule applies only to the partitions that may have been on the old disk, which a marker
 * file lists. The isNew flag of LeaderAndIsr cannot tell new partitions from lost ones, because it
 * may be unset for a new partition after a controller failover.
 */
final class MissingLogRecreationGuard {
  private static final Logger log = LoggerFactory.getLogger(MissingLogRecreationGuard.class);

  private static final String MARKER_FILE = ".castellan_new_disk";

  private static final String HEADER =
      "Delete this file to have this broker lead with empty logs what it may have lost:";

  private final LogDirectories directories;
  private final Map<Path, Set<String>> markerContents = new ConcurrentHashMap<>();

  MissingLogRecreationGuard(LogDirectories directories) {
    this.directories = directories;
  }

  /**
   * Adds partitions to the marker file that lists possibly lost logs. A log may be lost if the log
   * directory is new or the partition's directory is missing.
   */
  static void recordPossiblyLost(LogDirectory directory, Collection<TopicPartition> assigned) {
    CheckpointFile file = new CheckpointFile(directory.path().resolve(MARKER_FILE));
    List<String> existing = Files.exists(file.path()) ? read(file.path()) : List.of(HEADER);
    if (!existing.contains(HEADER)) {
      // A damaged file already stands for every partition.
      return;
    }
    StringBuilder text = new StringBuilder(String.join("\n", existing)).append('\n');
    assigned.forEach(partition -> text.append(partition).append('\n'));
    file.write(TextChecksum.append(text.toString()));
  }

  /**
   * Returns true if the partition is listed in the marker file that names the partitions whose logs
   * may have been lost. If the file is corrupt, returns true for every partition.
   */
  private boolean isListed(Path marker, TopicPartition partition) {
    if (!Files.exists(marker)) {
      return false;
    }
    Set<String> lines = markerContents.computeIfAbsent(marker, file -> Set.copyOf(read(file)));
    return lines.contains(partition.toString()) || !lines.contains(HEADER);
  }

  /**
   * Returns why a missing log must not be created, or an empty string if creating it is safe.
   *
   * @param brokerId this broker's id
   * @param stats counts each case in which refusing to create the log prevents data loss
   */
  String reasonNotToCreate(
      LeaderAndIsrPartitionState partitionState, int brokerId, PartitionReplicationStats stats) {
    if (!partitionState.isNew() && !directories.offlineAtStartup().isEmpty()) {
      return "its log may be in a log directory that was offline at startup: "
          + directories.offlineAtStartup();
    }
    boolean followsAnother = partitionState.leader() >= 0 && partitionState.leader() != brokerId;
    if (partitionState.isNew() || followsAnother || partitionState.replicas().size() < 2) {
      return "";
    }
    for (LogDirectory directory : directories.online()) {
      Path marker = directory.path().resolve(MARKER_FILE);
      if (isListed(marker, partitionState.topicPartition())) {
        if (partitionState.leader() == brokerId) {
          stats.onLossPrevented();
        }
        if (partitionState.isWaitingForOtherIsrMember(brokerId)) {
          return "its log was lost with a disk and will be recreated once another replica is the"
              + " leader";
        }
        return "its log was lost with a disk, and leading with an empty log would truncate the"
            + " other replicas. Elect another leader, or delete "
            + marker
            + " and restart this broker to continue without the records";
      }
    }
    return "";
  }

  /** Returns the lines of a marker file, or none if it is damaged. */
  static List<String> read(Path marker) {
    String text = new CheckpointFile(marker).read();
    try {
      List<String> lines =
          text == null ? List.of() : TextChecksum.verify(text, marker).lines().toList();
      if (text != null && !lines.contains(HEADER)) {
        throw StorageException.corrupt(marker, "the first line is missing");
      }
      return lines;
    } catch (StorageException e) {
      log.warn(
          "The list of logs that may have been lost with a disk is damaged; assuming that any log may have been file={}",
          marker);
      return List.of();
    }
  }
}
