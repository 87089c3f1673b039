package io.castellan.server.tool.migrate;

import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionDirectoryName;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A log or metadata directory of a stopped node.
 *
 * @param original its {@code meta.properties} from before the conversion
 * @param touched whether a conversion has begun or is complete
 * @param mayHaveLostRecords whether its machine crashed, and no broker has run on it since
 */
record DataDirectory(
    Path path, KraftMetaProperties original, boolean touched, boolean mayHaveLostRecords) {
  /** The key of a converted {@code meta.properties} that identifies the conversion. */
  static final String EXPORT_ZXID = "migrated.zxid";

  private static final String MIGRATING = "migrating";

  /** Reads a directory, and locks it against servers until the resources are closed. */
  static DataDirectory open(Path path, Closer resources) throws IOException {
    if (!Files.exists(path)) {
      return new DataDirectory(path, KraftMetaProperties.NONE, false, false);
    }
    String owner = Files.getOwner(path).getName();
    if (System.getProperty("user.name").equals("root") && !owner.equals("root")) {
      throw new MigrationException(
          "%s belongs to the user %s, who could not use files that root writes. Run this as that user",
          path, owner);
    }
    boolean mayHaveLostRecords = resources.add(LogDirectory.open(path)).mayHaveLostRecords();
    KraftMetaProperties meta = KraftMetaProperties.read(path);
    boolean touched =
        Set.of(MIGRATING, KraftMetaProperties.RAFT_VERSION).contains(meta.version())
            && Files.exists(backup(path));
    if (touched) {
      meta =
          Files.size(backup(path)) == 0
              ? KraftMetaProperties.NONE
              : KraftMetaProperties.readFile(backup(path));
    }
    if (meta.version().equals(KraftMetaProperties.RAFT_VERSION)) {
      throw new MigrationException(
          "%s is a KRaft directory that castellan migrate did not convert. A new controller's directory must be empty",
          path);
    } else if (meta.exists()
        && !Set.of("0", KraftMetaProperties.VERSION).contains(meta.version())) {
      throw new MigrationException(
          "%s is damaged or has the unknown version \"%s\". Restore the file",
          path.resolve(KraftMetaProperties.FILE), meta.version());
    }
    return new DataDirectory(path, meta, touched, mayHaveLostRecords);
  }

  private static Path backup(Path directory) {
    return NodeConfig.backupOf(directory.resolve(KraftMetaProperties.FILE));
  }

  /** Returns which export the directory was converted with, or null unless that is complete. */
  @Nullable String exportZxid() throws IOException {
    return KraftMetaProperties.read(path).entries().get(EXPORT_ZXID);
  }

  /** Returns the step that keeps every server from starting on this directory. */
  MigrationStep fence() {
    return new MigrationStep(
        "Mark " + path + " as being converted",
        () -> {
          Path file = path.resolve(KraftMetaProperties.FILE);
          DurableFileOps.createDirectory(path);
          if (!touched) {
            new CheckpointFile(backup(path))
                .write(ByteBuffer.wrap(original.exists() ? Files.readAllBytes(file) : new byte[0]));
          }
          new CheckpointFile(file)
              .write(
                  "# castellan migrate was interrupted. Run it again.\nversion="
                      + MIGRATING
                      + "\n");
        });
  }

  /** Returns the step that brings back the original {@code meta.properties}. */
  MigrationStep restore() {
    Path file = path.resolve(KraftMetaProperties.FILE);
    return new MigrationStep(
        "Restore " + file,
        () -> {
          if (original.exists()) {
            DurableFileOps.rename(backup(path), file);
          } else {
            DurableFileOps.delete(file);
            DurableFileOps.delete(backup(path));
          }
        });
  }

  /** Returns the subdirectories with what their names say. */
  Map<Path, PartitionDirectoryName> subdirectories() throws IOException {
    Map<Path, PartitionDirectoryName> found = new TreeMap<>();
    for (Path entry : list(path)) {
      if (Files.isDirectory(entry)) {
        found.put(entry, PartitionDirectoryName.parse(entry.getFileName().toString()));
      }
    }
    return found;
  }

  /** Returns the entries of a directory; none if it does not exist. */
  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
