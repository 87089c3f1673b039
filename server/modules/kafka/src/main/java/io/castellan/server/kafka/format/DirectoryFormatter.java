package io.castellan.server.kafka.format;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import java.nio.file.Path;
import java.util.List;

/** Writes the files of an unformatted directory of a KRaft node. Every write is durable. */
public final class DirectoryFormatter {
  private DirectoryFormatter() {}

  /**
   * Writes a controller's bootstrap records and first voters, in the layout of the Apache Kafka
   * release that the metadata version belongs to. Later releases read it too. Call this before
   * {@link #writeMeta}, so that an interrupted format is repeated.
   */
  public static void writeBootstrap(
      Path metadataDir, BootstrapRecords bootstrap, SnapshotFile.Header quorum) {
    Path snapshot = BootstrapRecords.snapshot(metadataDir);
    DurableFileOps.createDirectory(metadataDir);
    deleteBootstrap(metadataDir);
    boolean inSnapshot = bootstrap.metadataVersion().isAtLeast(MetadataVersion.V4_4_IV0);
    if (!inSnapshot) {
      SnapshotFile.write(
          BootstrapRecords.checkpoint(metadataDir),
          0,
          SnapshotFile.Header.STATIC,
          bootstrap.values());
    }
    if (inSnapshot || quorum.voters().size() > 0) {
      DurableFileOps.createDirectory(metadataDir.resolve(SnapshotFile.DIRECTORY));
      SnapshotFile.write(snapshot, 0, quorum, inSnapshot ? bootstrap.values() : List.of());
    }
  }

  /** Removes what {@link #writeBootstrap} wrote from a directory on which no node has run. */
  public static void deleteBootstrap(Path directory) {
    DurableFileOps.delete(BootstrapRecords.checkpoint(directory));
    Path snapshot = BootstrapRecords.snapshot(directory);
    DurableFileOps.delete(snapshot);
    DurableFileOps.delete(Path.of(snapshot + ".part"));
    DurableFileOps.delete(directory.resolve(SnapshotFile.DIRECTORY));
  }

  /** Writes {@code meta.properties}, creating the directory if necessary. */
  public static void writeMeta(Path directory, KraftMetaProperties meta) {
    DurableFileOps.createDirectory(directory);
    new CheckpointFile(directory.resolve(KraftMetaProperties.FILE)).write(meta.text());
  }
}
