package io.castellan.server.strimzi;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.format.DirectoryFormatter;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the metadata log to the volume that has {@code kraftMetadata: shared} now.
 *
 * <p>At every moment a complete log has the proper name on one volume, or the same log on two. The
 * old one is deleted only after a comparison with the new one, so the next start finishes an
 * interrupted move, and two different logs stay for the node to refuse. Incomplete copies lie
 * beside the log directories, where Apache Kafka does not look.
 */
final class MetadataLogMove {
  private static final Logger log = LoggerFactory.getLogger(MetadataLogMove.class);
  private static final String LOG = "__cluster_metadata-0";

  private MetadataLogMove() {}

  /** Moves the log if it is on another volume than the operator's keys say. */
  static void run(Map<String, String> keys, String clusterId) throws IOException {
    Path target = Path.of(requireNonNull(keys.get("metadata.log.dir")));
    String nodeId = keys.getOrDefault("node.id", "");
    for (String name : requireNonNull(keys.get("log.dirs")).split(",", -1)) {
      Path source = Path.of(name);
      deleteScratch(source);
      if (source.equals(target) || !Files.exists(source.resolve(LOG))) {
        continue;
      }
      KraftMetaProperties from = KraftMetaProperties.read(source);
      KraftMetaProperties to = KraftMetaProperties.read(target);
      // Anything else is for the node's own checks, which refuse it.
      if (isOwn(from, nodeId, clusterId) && (isOwn(to, nodeId, clusterId) || isEmpty(target))) {
        DirectoryLock lock = DirectoryLock.acquire(source, ".lock");
        try (lock) {
          if (!to.exists()) {
            DirectoryFormatter.writeMeta(target, from.withDirectoryId(UuidGenerator.next()));
          }
          move(source, target);
        }
      }
    }
  }

  private static boolean isOwn(KraftMetaProperties meta, String nodeId, String clusterId) {
    return nodeId.equals(meta.nodeId()) && clusterId.equals(meta.clusterId());
  }

  /** An interrupted write of meta.properties leaves its temporary file. */
  private static boolean isEmpty(Path directory) throws IOException {
    return !Files.exists(directory)
        || names(directory).stream().allMatch((KraftMetaProperties.FILE + ".tmp")::equals);
  }

  private static void move(Path source, Path target) throws IOException {
    Path from = source.resolve(LOG);
    Path to = target.resolve(LOG);
    if (!Files.exists(to)) {
      log.info("Moving the metadata log to another volume from={} to={}", source, target);
      Path scratch = scratch(target);
      deleteScratch(target);
      DurableFileOps.createDirectory(scratch);
      // A quorum that has never had a leader takes its metadata.version from this file.
      if (Files.exists(BootstrapRecords.checkpoint(source))) {
        copy(BootstrapRecords.checkpoint(source), BootstrapRecords.checkpoint(scratch));
        DurableFileOps.rename(
            BootstrapRecords.checkpoint(scratch), BootstrapRecords.checkpoint(target));
      }
      for (String name : names(from)) {
        copy(from.resolve(name), scratch.resolve(name));
      }
      DurableFileOps.fsyncDirectory(scratch);
      DurableFileOps.rename(scratch, to);
    }
    if (areEqual(from, to)) {
      DurableFileOps.fsyncDirectory(target); // The last start may have ended before it did so.
      DurableFileOps.rename(from, scratch(source));
      DurableFileOps.fsyncDirectory(source);
      deleteScratch(source);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (FileChannel file = FileChannel.open(Files.copy(from, to), StandardOpenOption.READ)) {
      DurableFileOps.fsync(file, true);
    }
  }

  private static boolean areEqual(Path one, Path other) throws IOException {
    List<String> names = names(one);
    if (!names.equals(names(other))) {
      return false;
    }
    for (String name : names) {
      if (Files.mismatch(one.resolve(name), other.resolve(name)) >= 0) {
        return false;
      }
    }
    return true;
  }

  private static Path scratch(Path logDir) {
    return logDir.resolveSibling(logDir.getFileName() + ".castellan-move");
  }

  private static void deleteScratch(Path logDir) throws IOException {
    Path scratch = scratch(logDir);
    if (Files.exists(scratch)) {
      for (String name : names(scratch)) {
        Files.delete(scratch.resolve(name));
      }
      Files.delete(scratch);
    }
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
    }
  }
}
