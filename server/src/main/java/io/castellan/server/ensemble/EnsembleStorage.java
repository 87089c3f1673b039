package io.castellan.server.ensemble;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.format.DirectoryFormatter;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the storage files of a node on the embedded ensemble, such as {@code meta.properties}.
 * Used by {@code kafka-storage.sh format} and at the node's first start.
 */
public final class EnsembleStorage {
  private static final Logger log = LoggerFactory.getLogger(EnsembleStorage.class);

  /**
   * The credentials from {@code format --add-scram}. Each line has a URL-encoded user name, a
   * mechanism and a credential.
   */
  private static final String SCRAM_FILE = "bootstrap-scram-credentials";

  private static final int SCRAM_FIELDS = 3;

  private EnsembleStorage() {}

  /**
   * Records the identity of the joined cluster in the {@code meta.properties} of each of the node's
   * directories.
   */
  static void recordCluster(KraftConfig config, EnsembleIdentity cluster) {
    KraftDataDirectoryContents directories = config.directories();
    for (Path directory : directories.contents().keySet()) {
      try {
        KraftMetaProperties stored = readMeta(directory);
        KraftMetaProperties meta =
            stored.ownedBy(
                config.node().nodeId(),
                cluster.clusterId(),
                cluster.metadataId(),
                config.node().isController() ? config.voters() : List.of());
        if (!meta.equals(stored)) {
          DirectoryFormatter.writeMeta(directory, meta);
        }
      } catch (StorageException e) {
        if (directory.equals(directories.metadataDir())) {
          throw e;
        }
        log.warn(
            "Failed to write meta.properties to a log directory directory={} reason={}",
            directory,
            e.getMessage());
      }
    }
  }

  private static KraftMetaProperties readMeta(Path directory) {
    try {
      return KraftMetaProperties.read(directory);
    } catch (IOException e) {
      throw StorageException.failed("read", directory.resolve(KraftMetaProperties.FILE), e);
    }
  }

  /**
   * Creates the data directory of the embedded ZooKeeper server. Only its owner and group may
   * access it, because it holds credentials.
   */
  static void createEnsembleDir(KraftDataDirectoryContents directories) {
    Path directory = directories.ensembleDir();
    if (Files.isDirectory(directory)) {
      return;
    }
    DurableFileOps.createDirectory(directory);
    try {
      if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        // Grant access to the directory's group too, because Kubernetes may restart the pod as a
        // different user in the same group.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwx---"));
      }
    } catch (IOException e) {
      throw StorageException.failed("set the permissions of", directory, e);
    }
  }

  /**
   * Writes the initial SCRAM credentials to disk. {@code users} maps each user name to that user's
   * credential for each mechanism.
   */
  public static void writeScramCredentials(
      KraftDataDirectoryContents directories, Map<String, Map<String, String>> users) {
    StringBuilder text = new StringBuilder();
    users.forEach((user, credentials) ->
        credentials.forEach((mechanism, credential) ->
            text.append(String.join(" ", ConfigPaths.sanitize(user), mechanism, credential))
                .append('\n')));
    createEnsembleDir(directories);
    new CheckpointFile(scramFile(directories)).write(text.toString());
  }

  /** Returns what {@link #writeScramCredentials} has stored, or an empty map. */
  static Map<String, Map<String, String>> readScramCredentials(
      KraftDataDirectoryContents directories) {
    Path file = scramFile(directories);
    String text = new CheckpointFile(file).read();
    Map<String, Map<String, String>> users = new TreeMap<>();
    for (String line : text == null ? List.<String>of() : text.lines().toList()) {
      String[] fields = line.split(" ", -1);
      if (fields.length != SCRAM_FIELDS) {
        throw StorageException.corrupt(
            file,
            "a line is malformed. Restore the file. If the node has never run, you can move its directories away and format new ones");
      }
      users
          .computeIfAbsent(ConfigPaths.desanitize(fields[0]), user -> new TreeMap<>())
          .put(fields[1], fields[2]);
    }
    return users;
  }

  private static Path scramFile(KraftDataDirectoryContents directories) {
    return directories.ensembleDir().resolve(SCRAM_FILE);
  }
}
