package io.castellan.server.tool.migrate;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.LogSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.format.DirectoryFormatter;
import io.castellan.server.kafka.log.dir.PartitionDirectoryName;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.tool.storagetool.DerivedIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Plans the conversion of one node to KRaft. */
final class NodeConversion {
  private static final int MAX_LISTED = 5;

  private final StoppedNode node;
  private final ClusterExport export;
  private final KraftKeys keys;
  private final KraftProperties converted;
  private final Consumer<String> notes;

  private NodeConversion(StoppedNode node, ClusterExport export, Consumer<String> notes) {
    this.node = node;
    this.export = export;
    this.keys = KraftKeys.of(node.config(), node.id(), export);
    this.converted = keys.applyTo(node.config());
    this.notes = notes;
  }

  /**
   * Checks the node against the metadata, and returns the steps. Changes nothing.
   *
   * @param notes receives what the operator has to know or do
   */
  static List<MigrationStep> plan(StoppedNode node, ClusterExport export, Consumer<String> notes)
      throws IOException {
    NodeConversion conversion = new NodeConversion(node, export, notes);
    conversion.checkIdentity();
    conversion.checkNotNewer();
    return conversion.steps(LogChanges.of(node, export));
  }

  /** Refuses a node whose metadata log may hold changes. */
  static void checkNotInKraft(StoppedNode node) throws IOException {
    if (node.hasRunInKraft()) {
      throw new MigrationException(
          node.directories().get(0).touched()
              ? "%s shows that this node has already run in KRaft mode. There is nothing to convert"
              : "%s is left from Apache Kafka's online migration to KRaft. Finish that, or revert it and delete this directory",
          node.metadataLog());
    }
  }

  private void checkIdentity() {
    if (node.clusterId() != null && !node.clusterId().equals(export.clusterId())) {
      throw new MigrationException(
          "%s belongs to cluster %s, but the metadata is that of %s",
          node.metadataDir(), node.clusterId(), export.clusterId());
    }
    List<Integer> voters = QuorumVoter.ids(export.voters());
    if (converted.isController() != voters.contains(node.id())
        || !(converted.voters().isEmpty() || QuorumVoter.ids(converted.voters()).equals(voters))) {
      throw new MigrationException(
          "process.roles or controller.quorum.voters in %s does not match the cluster's voters %s",
          node.config(), export.votersText());
    }
    int logDirs = LogSettings.dirs(node.config().settings()).size();
    if (converted.isBroker() && logDirs > 1 && !export.version().hasDirectories()) {
      throw new MigrationException(
          "Broker %d has %d log directories, which needs --release-version 3.7 or later",
          node.id(), logDirs);
    }
  }

  /** Once a majority of the controllers has passed this, the export has every committed change. */
  private void checkNotNewer() {
    StoredZnodes own = node.readEnsemble();
    if (own != null && own.lastZxid() > export.lastZxid()) {
      throw new MigrationException(
          "Controller %d has newer metadata than the export. Run --export here, and --import that file on every node, also on those that are already converted",
          node.id());
    }
  }

  private List<MigrationStep> steps(LogChanges logs) throws IOException {
    noteLeftovers(logs);
    List<MigrationStep> steps = new ArrayList<>();
    node.directories().forEach(directory -> steps.add(directory.fence()));
    Path snapshot = SnapshotFile.path(node.metadataLog(), export.snapshotEnd());
    steps.add(
        new MigrationStep("Write the metadata to " + snapshot, () -> writeSnapshot(snapshot)));
    if (Files.exists(node.ensembleDir())) {
      steps.add(
          new MigrationStep(
              "Move " + node.ensembleDir() + " to " + node.keptEnsembleDir(),
              () -> {
                DurableFileOps.rename(node.ensembleDir(), node.keptEnsembleDir());
                DurableFileOps.fsyncDirectory(node.metadataDir());
              }));
    }
    steps.addAll(logs.steps());
    if (!keys.isEmpty() && node.config().isWritable()) {
      steps.add(
          new MigrationStep(
              "Rewrite %s, and keep the original as *%s%s"
                  .formatted(node.config(), NodeConfig.BACKUP_SUFFIX, keys),
              () -> node.config().rewrite(keys)));
    } else if (!keys.isEmpty()) {
      notes.accept(
          "Cannot write to "
              + node.config()
              + ". Keep a copy, and change these keys yourself:"
              + keys);
    }
    node.directories().forEach(directory -> steps.add(format(directory.path())));
    return steps;
  }

  private void noteLeftovers(LogChanges logs) throws IOException {
    if (!logs.strays().isEmpty()) {
      notes.accept(
          "Broker %2$d will set aside what is not assigned to it as stray: %1$s, such as %3$s"
              .formatted(
                  NumberAndTimeFormatter.count(logs.strays().size(), "log"),
                  node.id(),
                  logs.strays().stream().limit(MAX_LISTED).toList()));
    }
    for (DataDirectory directory : node.directories()) {
      directory
          .subdirectories()
          .forEach((path, name) -> {
            if (name.state() == PartitionDirectoryName.State.FOREIGN
                && !List.of(node.metadataLog(), node.ensembleDir()).contains(path)) {
              notes.accept("Apache Kafka does not start while " + path + " is in a log directory");
            }
          });
    }
    Settings settings = node.config().settings();
    if (node.config().kraft() == null && !settings.getText("authorizer.class.name").isEmpty()) {
      notes.accept(
          "The controllers authorize the nodes before they have loaded the ACLs. Check that the brokers' principal is in super.users in "
              + node.config());
    }
  }

  private void writeSnapshot(Path snapshot) throws IOException {
    DurableFileOps.createDirectory(node.metadataLog());
    if (snapshot.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      // It holds passwords. Kubernetes may restart a pod as another user of the same group.
      Files.setPosixFilePermissions(
          node.metadataLog(), PosixFilePermissions.fromString("rwxrwx---"));
    }
    node.clearMetadataLog();
    SnapshotFile.write(snapshot, export.snapshotEnd().epoch(), header(), export.values());
  }

  private SnapshotFile.Header header() {
    if (!export.dynamicQuorum()) {
      return SnapshotFile.Header.STATIC;
    }
    String listener = converted.listeners().names().get(0);
    List<Voter> voters = new ArrayList<>();
    for (QuorumVoter voter : export.voters()) {
      ReplicaKey key =
          new ReplicaKey(voter.id(), DerivedIds.voterDirectory(export.clusterId(), voter.id()));
      voters.add(new Voter(key, Map.of(listener, voter.address()), 0, 1));
    }
    return new SnapshotFile.Header(0, 1, new VoterSet(voters));
  }

  private MigrationStep format(Path directory) {
    Uuid id =
        export.dynamicQuorum() && converted.isController() && directory.equals(node.metadataDir())
            ? DerivedIds.voterDirectory(export.clusterId(), node.id())
            : UuidGenerator.next();
    Map<String, String> meta =
        new TreeMap<>(KraftMetaProperties.ofRaft(node.id(), export.clusterId(), id).entries());
    meta.put(DataDirectory.EXPORT_ZXID, Long.toString(export.lastZxid()));
    return new MigrationStep(
        "Write " + directory.resolve(KraftMetaProperties.FILE) + " for KRaft",
        () -> DirectoryFormatter.writeMeta(directory, new KraftMetaProperties(meta)));
  }
}
