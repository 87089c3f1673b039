package io.castellan.server.tool.migrate;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ConfigFileEditor;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.env.PropertiesEscapes;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The config that a node had before its conversion, from a server.properties or from the variables
 * of a container.
 *
 * @param file the server.properties, or null for variables
 * @param rewritten whether the file has been converted, so that the settings are from its backup
 * @param kraft the KRaft keys, or null in ZooKeeper mode
 */
record NodeConfig(
    @Nullable Path file, boolean rewritten, Settings settings, @Nullable KraftProperties kraft) {
  static final String BACKUP_SUFFIX = ".pre-kraft";
  private static final String HEADING = "# Added by castellan migrate --to kraft";

  static NodeConfig load(Path given) throws IOException {
    boolean hasHeading = new ConfigFileEditor(given).hasLine(HEADING);
    // Replace the target of a symbolic link, and not the link.
    Path file = given.toRealPath();
    boolean rewritten = hasHeading && Files.exists(backupOf(file));
    return ServerPropertiesParser.load(
        rewritten ? backupOf(file) : given, List.of(), settings -> of(file, rewritten, settings));
  }

  static NodeConfig of(@Nullable Path file, boolean rewritten, Settings settings) {
    if (settings.getBoolean("zookeeper.metadata.migration.enable")) {
      throw new MigrationException(
          "zookeeper.metadata.migration.enable is true, so the cluster is in the middle of Apache Kafka's online migration to KRaft. Finish or revert it with Apache Kafka");
    }
    boolean kraftStyle = ServerPropertiesParser.isKraftStyle(settings);
    return new NodeConfig(
        file, rewritten, settings, kraftStyle ? KraftProperties.of(settings) : null);
  }

  static Path backupOf(Path file) {
    return file.resolveSibling(file.getFileName() + BACKUP_SUFFIX);
  }

  /** Returns the data directories, the one for the metadata log first. */
  List<Path> directories() {
    return KraftProperties.directories(settings);
  }

  /**
   * Returns the values without resolving config providers, so that copies do not expose secrets.
   */
  Map<String, String> rawValues() {
    return file == null
        ? settings.originals()
        : new ConfigFileEditor(rewritten ? backupOf(file) : file).values();
  }

  /** Returns the data directories of the file as it is now. */
  List<Path> currentDirectories() {
    return file == null || !rewritten
        ? directories()
        : ServerPropertiesParser.load(file, List.of(), KraftProperties::directories);
  }

  /** Returns whether the config is a file that this user can replace. */
  boolean isWritable() {
    return file != null && Files.isWritable(file) && Files.isWritable(file.resolveSibling(""));
  }

  /** Applies the changes to the original file, which is kept as a backup. */
  void rewrite(KraftKeys changes) throws IOException {
    Path target = requireNonNull(file);
    if (!rewritten) {
      replace(backupOf(target), Files.readAllBytes(target));
    }
    List<String> lines = new ArrayList<>(List.of(HEADING));
    changes.added().forEach((key, value) -> lines.add(key + "=" + PropertiesEscapes.escape(value)));
    replace(target, new ConfigFileEditor(backupOf(target)).edit(changes.removed(), lines));
  }

  /** Writes a file atomically, with the permissions of the config, which may hold secrets. */
  private void replace(Path target, byte[] text) throws IOException {
    CheckpointFile replaced = new CheckpointFile(target);
    Files.copy(
        requireNonNull(file),
        Path.of(target + CheckpointFile.TEMPORARY_SUFFIX),
        StandardCopyOption.COPY_ATTRIBUTES,
        StandardCopyOption.REPLACE_EXISTING);
    replaced.write(ByteBuffer.wrap(text));
  }

  /**
   * Copies the file as it is now, because the operator may have changed it since the conversion.
   */
  MigrationStep keepCurrent() {
    Path copy = Path.of(file + ".kraft");
    return new MigrationStep(
        "Copy " + file + " to " + copy,
        () -> replace(copy, Files.readAllBytes(requireNonNull(file))));
  }

  void restore() {
    Path target = requireNonNull(file);
    DurableFileOps.rename(backupOf(target), target);
  }

  @Override
  public String toString() {
    return file == null ? "the environment" : file.toString();
  }
}
