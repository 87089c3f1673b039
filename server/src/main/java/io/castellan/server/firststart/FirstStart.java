package io.castellan.server.firststart;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.ensemble.ControllerScramUsers;
import io.castellan.server.ensemble.EnsembleStorage;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.format.DirectoryFormatter;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.SnapshotReader;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tool.storagetool.StorageFormatter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the directories of a KRaft node before it starts: formats the empty ones and adds
 * missing directory ids. A node that has never run first asks its controllers, and joins the
 * embedded ensemble instead if that is what they run. Used by the startup thread.
 */
public final class FirstStart {
  private static final Logger log = LoggerFactory.getLogger(FirstStart.class);

  private final KraftConfig config;
  private final KraftProperties node;
  private final KraftDataDirectoryContents directories;
  private final boolean isNew;

  /** The voters with which the cluster was or will be founded, as far as this node knows them. */
  private final List<QuorumVoter> voters;

  /** Reads what formatting has left, and writes nothing. */
  public FirstStart(KraftConfig config) {
    this.config = config;
    this.node = config.node();
    this.directories = config.directories();
    this.isNew = !directories.hasMetadataLog() && !directories.hasPartitions();
    this.voters = isNew && node.voters().isEmpty() ? dynamicVoters() : node.voters();
  }

  private List<QuorumVoter> dynamicVoters() {
    if (!isFormatted(node.metadataDir())) {
      if (!node.initialControllers().isEmpty()) {
        return List.copyOf(node.initialControllers().keySet());
      }
      return node.isAlone() ? List.of(node.self()) : List.of();
    }
    Path snapshot = BootstrapRecords.snapshot(node.metadataDir());
    List<QuorumVoter> stored = new ArrayList<>();
    if (node.isController() && Files.exists(snapshot)) {
      try (SnapshotReader reader = SnapshotReader.open(snapshot)) {
        for (Voter voter : reader.header().voters().voters()) {
          voter.endpoints().values().stream()
              .limit(1)
              .forEach(address -> stored.add(new QuorumVoter(voter.id(), address)));
        }
      }
    }
    return stored;
  }

  /** Returns whether {@link #prepare} waits for other nodes. */
  public boolean asksControllers() {
    return isNew
        && (voters.isEmpty()
            ? !node.bootstrapServers().isEmpty()
            : !QuorumVoter.ids(voters).equals(List.of(node.nodeId())));
  }

  /**
   * Prepares the directories, and returns the config with which the node starts.
   *
   * @throws ConfigException if the controllers reject the node; nothing has been written then
   * @throws IOException if the controller listener cannot be bound
   */
  public KraftConfig prepare() throws IOException, InterruptedException {
    String clusterId = config.clusterId();
    if (asksControllers()) {
      ControllerAnswer cluster;
      try (ClusterFinder finder = new ClusterFinder(config, voters)) {
        cluster = finder.find(scramUsers());
      }
      if (cluster.kind() == ControllerAnswer.Kind.ENSEMBLE) {
        return joinEnsemble();
      }
      clusterId =
          KraftMetaProperties.checkClusterId("The controllers' cluster id", cluster.detail());
    }
    if (directories.directoryIds().keySet().equals(directories.contents().keySet())) {
      return config;
    }
    if (clusterId == null) {
      clusterId = UuidGenerator.next().toString();
    }
    for (Path directory : directories.contents().keySet()) {
      try {
        complete(directory, clusterId);
      } catch (StorageException e) {
        if (directory.equals(node.metadataDir())) {
          throw e;
        }
        log.warn("Cannot format a log directory directory={} reason={}", directory, e.getMessage());
      }
    }
    return config.reload();
  }

  private void complete(Path directory, String clusterId) {
    Uuid id = UuidGenerator.next();
    if (!isFormatted(directory)) {
      log.info(
          "Formatting an empty directory for KRaft directory={} cluster={}", directory, clusterId);
      if (node.isController() && directory.equals(node.metadataDir())) {
        SnapshotFile.Header quorum = firstQuorum(id);
        Voter self = quorum.voters().get(node.nodeId());
        id = self == null ? id : self.key().directoryId();
        DirectoryFormatter.writeBootstrap(
            directory, BootstrapRecords.of(MetadataVersion.LATEST, Map.of(), scramUsers()), quorum);
      }
      DirectoryFormatter.writeMeta(
          directory, KraftMetaProperties.ofRaft(node.nodeId(), clusterId, id));
    } else if (!directories.directoryIds().containsKey(directory)) {
      // The lock fails if a server still runs on the directory.
      DirectoryLock lock = DirectoryLock.acquire(directory, ".lock");
      try (lock) {
        DirectoryFormatter.writeMeta(directory, metaOf(directory).withDirectoryId(id));
      }
    }
  }

  private SnapshotFile.Header firstQuorum(Uuid directoryId) {
    if (!node.voters().isEmpty() || voters.isEmpty()) {
      return SnapshotFile.Header.STATIC;
    }
    Map<QuorumVoter, Uuid> initial = node.initialControllers();
    return StorageFormatter.dynamicQuorum(
        node, initial.isEmpty() ? Map.of(node.self(), directoryId) : initial);
  }

  /** Replaces what {@code kafka-storage.sh} has written with its equivalent for the ensemble. */
  private KraftConfig joinEnsemble() {
    log.info(
        "The controllers keep the metadata in an embedded ZooKeeper ensemble, so this node does too");
    String clusterId = directories.clusterId();
    if (clusterId == null || (node.isController() && voters.isEmpty())) {
      return config.joiningEnsemble();
    }
    Map<String, Map<String, String>> users = scramUsers();
    if (!users.isEmpty()) {
      EnsembleStorage.writeScramCredentials(directories, users);
    }
    KraftMetaProperties meta =
        KraftMetaProperties.NONE.ownedBy(
            node.nodeId(), clusterId, null, node.isController() ? voters : List.of());
    for (Path directory : directories.contents().keySet()) {
      if (isFormatted(directory)) {
        DirectoryFormatter.deleteBootstrap(directory);
        DirectoryFormatter.writeMeta(directory, meta);
      }
    }
    return config.reload();
  }

  private Map<String, Map<String, String>> scramUsers() {
    if (!node.isController()) {
      return Map.of();
    }
    return ControllerScramUsers.withListedUsers(
        isFormatted(node.metadataDir())
            ? BootstrapRecords.read(node.metadataDir()).scramUsers()
            : new TreeMap<>(),
        config.settings(),
        List.of(ScramHash.values()));
  }

  private boolean isFormatted(Path directory) {
    return metaOf(directory).exists();
  }

  private KraftMetaProperties metaOf(Path directory) {
    return directories.contents().getOrDefault(directory, KraftMetaProperties.NONE);
  }
}
