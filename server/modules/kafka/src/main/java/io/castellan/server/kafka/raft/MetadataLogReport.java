package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.PartitionDirectoryName;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DirectoryReport.Loss;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Explains the directory {@code __cluster_metadata-0} to the operator. */
public final class MetadataLogReport {
  /** The key in the state file of a log whose committed records the quorum's leader lacks. */
  static final String CONFLICT = "ahead-of-leader";

  private MetadataLogReport() {}

  public static DirectoryReport of(Path directory) {
    List<Loss> losses = new ArrayList<>();
    if (StateFile.read(directory).has(CONFLICT)) {
      // Apache Kafka does not start beside a directory with any other kind of name.
      String stray =
          PartitionDirectoryName.stray(new TopicPartition(MetadataLog.TOPIC, 0), UUID.randomUUID());
      losses.add(
          new Loss(
              "The controllers lack committed records of this log. Restore their metadata logs.",
              "The topics, configs and ACLs that only this log has. It is renamed to *-stray, and the node copies the controllers' log. Stop the node first.",
              () ->
                  whileStopped(
                      directory,
                      () -> DurableFileOps.rename(directory, directory.resolveSibling(stray)))));
    } else if (Files.exists(directory.resolve(DataLossFile.NAME))) {
      losses.add(
          new Loss(
              "This controller is new or has lost data, and does not vote yet. Start the other voters.",
              "The metadata that only the other voters have. Stop the node first.",
              () -> whileStopped(directory, new DataLossFile(directory)::delete)));
    }
    String committed =
        "It is known to be committed below offset " + CommittedOffsetFile.read(directory) + ".";
    return new DirectoryReport(directory, "metadata log", List.of(committed), losses);
  }

  private static void whileStopped(Path directory, Runnable change) {
    DirectoryLock lock =
        DirectoryLock.acquire(directory.toAbsolutePath().resolveSibling(""), ".lock");
    try (lock) {
      change.run();
    }
  }
}
