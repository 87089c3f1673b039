package io.castellan.server.tool.storagetool;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.config.kraft.StandaloneController;
import io.castellan.server.ensemble.ControllerScramUsers;
import io.castellan.server.ensemble.EnsembleStorage;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.format.DirectoryFormatter;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.tool.storagetool.StorageToolOptions.Option;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The {@code format} command of {@code kafka-storage.sh}. It validates everything before it writes.
 */
public final class StorageFormatter {
  private final KraftProperties node;
  private final boolean isImplied;
  private final Settings settings;
  private final StorageToolOptions options;
  private final String clusterId;
  private final FeatureOptions features;
  private final Map<String, Map<String, String>> scram;

  /**
   * The voters that {@code --standalone} or {@code --initial-controllers} names, with their
   * directory ids. An id that was left out is zero.
   */
  private final Map<QuorumVoter, Uuid> initial;

  /**
   * Reads the options.
   *
   * @param isImplied whether the node's KRaft keys come from {@link StandaloneController}
   * @throws ConfigException if one is invalid
   */
  StorageFormatter(KraftProperties node, boolean isImplied, StorageToolOptions options) {
    this.node = node;
    this.isImplied = isImplied;
    this.settings = node.listeners().config();
    this.options = options;
    this.clusterId =
        KraftMetaProperties.checkClusterId("--cluster-id", options.required(Option.CLUSTER_ID));
    this.features = FeatureOptions.of(options);
    this.initial = initialVoters();
    this.scram = ScramOptionParser.parse(options.all(Option.ADD_SCRAM));
  }

  /**
   * Formats the directories that are not formatted yet.
   *
   * @throws ConfigException if the options conflict or a directory cannot be formatted
   */
  void format(PrintStream out, PrintStream err) {
    KraftDataDirectoryContents directories = KraftDataDirectoryContents.inspect(node);
    List<Path> unformatted = unformatted(directories);
    if (unformatted.isEmpty()) {
      out.println("All of the log directories are already formatted.");
    } else if (isImplied || KraftConfig.usesRaft(settings, directories)) {
      formatForRaft(unformatted, out);
    } else {
      formatForEnsemble(directories, unformatted, out, err);
    }
  }

  private void formatForRaft(List<Path> unformatted, PrintStream out) {
    SnapshotFile.Header quorum = quorum();
    if (!features.version().allows(MetadataRecordType.USER_SCRAM_CREDENTIAL)) {
      if (!scram.isEmpty()) {
        throw new ConfigException("SCRAM is only supported in metadata.version 3.5-IV2 or later.");
      }
    } else if (node.isController()) {
      var _ = ControllerScramUsers.withListedUsers(scram, settings, List.of(ScramHash.values()));
    }
    Voter self = quorum.voters().get(node.nodeId());
    for (Path directory : unformatted) {
      announce(directory, self != null, out);
      Uuid id = UuidGenerator.next();
      if (node.isController() && directory.equals(node.metadataDir())) {
        id = self == null ? id : self.key().directoryId();
        DirectoryFormatter.writeBootstrap(
            directory, BootstrapRecords.of(features.version(), features.levels(), scram), quorum);
      }
      KraftMetaProperties meta = KraftMetaProperties.ofRaft(node.nodeId(), clusterId, id);
      DirectoryFormatter.writeMeta(directory, isImplied ? StandaloneController.mark(meta) : meta);
    }
  }

  private SnapshotFile.Header quorum() {
    boolean dynamic = node.voters().isEmpty();
    Short level = features.levels().get(Feature.KRAFT_VERSION);
    if (level != null && (level > 0) != dynamic) {
      throw new ConfigException(
          "Cannot set kraft.version to %d if controller.quorum.voters is %s. Remove the --feature flag for kraft.version."
              .formatted(level, dynamic ? "empty" : "set"));
    }
    if (!dynamic || !node.isController()) {
      return SnapshotFile.Header.STATIC;
    }
    Map<QuorumVoter, Uuid> voters = new LinkedHashMap<>(initial);
    voters.replaceAll(
        (voter, id) -> id.isZero() ? DerivedIds.voterDirectory(clusterId, voter.id()) : id);
    return dynamicQuorum(node, voters);
  }

  /** Returns the snapshot header that founds a quorum of these voters and directory ids. */
  public static SnapshotFile.Header dynamicQuorum(
      KraftProperties node, Map<QuorumVoter, Uuid> voters) {
    int level = Feature.KRAFT_VERSION.maxLevel();
    String listener = node.listeners().names().get(0);
    List<Voter> members = new ArrayList<>();
    voters.forEach((voter, id) ->
        members.add(
            new Voter(
                new ReplicaKey(voter.id(), id), Map.of(listener, voter.address()), 0, level)));
    return new SnapshotFile.Header(0, level, new VoterSet(members));
  }

  private void formatForEnsemble(
      KraftDataDirectoryContents directories,
      List<Path> unformatted,
      PrintStream out,
      PrintStream err) {
    List<QuorumVoter> voters =
        node.voters().isEmpty() ? List.copyOf(initial.keySet()) : node.voters();
    if (node.isController() && !QuorumVoter.ids(voters).contains(node.nodeId())) {
      throw new ConfigException(
          "A controller cannot join a running quorum of the embedded ensemble. Name it in controller.quorum.voters or --initial-controllers, or use --standalone.");
    }
    if (options.has(Option.RELEASE_VERSION) || options.has(Option.FEATURE)) {
      err.println(
          "--release-version and --feature have no effect on the embedded ensemble. Use kafka-features.sh to change a feature level once the cluster runs.");
    }
    if (!scram.isEmpty() && node.isController() && unformatted.contains(node.metadataDir())) {
      EnsembleStorage.writeScramCredentials(directories, scram);
    }
    KraftMetaProperties meta =
        KraftMetaProperties.NONE.ownedBy(
            node.nodeId(), clusterId, null, node.isController() ? voters : List.of());
    for (Path directory : unformatted) {
      announce(directory, node.isController() && node.voters().isEmpty(), out);
      DirectoryFormatter.writeMeta(directory, meta);
    }
  }

  private void announce(Path directory, boolean isDynamicVoter, PrintStream out) {
    String metadata = isDynamicVoter ? "dynamic metadata voter" : "metadata";
    out.println(
        "Formatting %s directory %s with metadata.version %s."
            .formatted(
                directory.equals(node.metadataDir()) ? metadata : "data",
                directory,
                features.version()));
  }

  private List<Path> unformatted(KraftDataDirectoryContents directories) {
    List<Path> unformatted = new ArrayList<>();
    for (Path directory : node.directories()) {
      KraftMetaProperties meta = directories.contents().get(directory);
      if (meta == null) {
        throw new ConfigException(
            "Cannot read " + directory + ". Check that it is a directory that this user may write");
      } else if (!meta.exists()) {
        unformatted.add(directory);
      } else if (!clusterId.equals(meta.clusterId())) {
        throw new ConfigException(
            "Invalid cluster.id in: %s. Expected %s, but read %s"
                .formatted(
                    directory.resolve(KraftMetaProperties.FILE), clusterId, meta.clusterId()));
      } else if (!options.has(Option.IGNORE_FORMATTED)) {
        throw new ConfigException(
            "Log directory "
                + directory
                + " is already formatted. Use --ignore-formatted to ignore this directory and"
                + " format the others.");
      }
    }
    return unformatted;
  }

  private Map<QuorumVoter, Uuid> initialVoters() {
    long given =
        Stream.of(Option.STANDALONE, Option.INITIAL_CONTROLLERS, Option.NO_INITIAL_CONTROLLERS)
            .filter(options::has)
            .count();
    if (given > 1) {
      throw StorageToolOptions.usageError(
          "use only one of --standalone, --initial-controllers and --no-initial-controllers");
    }
    if (given == 0 && node.isController() && node.voters().isEmpty()) {
      throw new ConfigException(
          "Because controller.quorum.voters is not set on this controller, you must specify one of the following: --standalone, --initial-controllers, or --no-initial-controllers.");
    }
    String list = options.optional(Option.INITIAL_CONTROLLERS);
    Map<QuorumVoter, Uuid> voters =
        list == null ? Map.of() : QuorumVoter.parseWithDirectories("--initial-controllers", list);
    if (options.has(Option.STANDALONE)) {
      if (!node.isController()) {
        throw new ConfigException("You can only use --standalone on a controller.");
      }
      voters = Map.of(node.self(), UuidGenerator.next());
    }
    // Apache Kafka 3.9 accepts both, so scripts give both. The static voters then apply.
    List<Integer> ids = voters.keySet().stream().map(QuorumVoter::id).toList();
    if (!ids.isEmpty() && !node.voters().isEmpty() && !ids.equals(QuorumVoter.ids(node.voters()))) {
      throw new ConfigException(
          "controller.quorum.voters lists other controllers than --standalone or --initial-controllers. Remove the key or the option.");
    }
    return voters;
  }
}
