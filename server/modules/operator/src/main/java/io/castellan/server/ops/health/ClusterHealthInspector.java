package io.castellan.server.ops.health;

import static io.castellan.server.ops.health.ClusterProblemKind.ENSEMBLE_MEMBER_DOWN;
import static io.castellan.server.ops.health.ClusterProblemKind.HANGING_TRANSACTIONS;
import static io.castellan.server.ops.health.ClusterProblemKind.KAFKA_UNREACHABLE;
import static io.castellan.server.ops.health.ClusterProblemKind.LOG_DIR_FILLING;
import static io.castellan.server.ops.health.ClusterProblemKind.LOG_DIR_OFFLINE;
import static io.castellan.server.ops.health.ClusterProblemKind.NO_QUORUM;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.health.PeerReports;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ClusterAuthorizedOperations;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.EnsembleStatus;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.ZooKeeperSession;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots of a cluster for one user, and caches that user's expensive checks. A check that
 * fails or is not permitted is recorded as skipped, and the others still run. Thread-safe.
 */
public final class ClusterHealthInspector implements AutoCloseable {
  /** Knows the groups' lag and its growth, for which it needs a history. */
  public interface LagSource {
    /**
     * Returns the lag of each group, or null if it is not known.
     *
     * @param metadata the topics that the user may describe
     */
    @Nullable List<SampledGroupLag> fetch(
        KafkaClusterClient kafka, Metadata.Response metadata, List<SkippedHealthCheck> skipped);
  }

  static final String NEEDS_NEWER_BROKER = "Brokers report it since Kafka 3.3.";
  static final String NEEDS_ZOOKEEPER =
      "The cluster uses ZooKeeper. Start the console with --zookeeper to see it.";
  private static final String NEEDS_DESCRIBE = "This needs Describe permission on the cluster.";

  private final LocalServerStatusProvider servers;
  private final boolean restrictsAccess;
  private final boolean requiresLogin;
  private final @Nullable ZooKeeperSession zooKeeper;
  private final LagSource lags;
  private final StateUsageProbe stateProbe;
  private final HangingTransactionFinder transactions = new HangingTransactionFinder();
  private final MetadataQuorumProbe quorumProbe;
  private final BrokerSurveyor surveyor = new BrokerSurveyor();
  private final FencedBrokerProbe fencedProbe = new FencedBrokerProbe();

  /**
   * Whether the user has Describe permission on the cluster, as last reported by a broker. The
   * value is kept while no broker responds.
   */
  private volatile boolean mayDescribeCluster;

  /**
   * Creates a cluster health inspector. It opens no connection until the first health check runs.
   */
  public ClusterHealthInspector(ClusterConnectionConfig cluster, LagSource lags) {
    servers = cluster.servers();
    ConsoleKafkaConnectionConfig access = cluster.config().kafka();
    restrictsAccess = access != null && access.restrictsAccess();
    requiresLogin = cluster.config().requiresLogin();
    this.lags = lags;
    quorumProbe = new MetadataQuorumProbe(false);
    stateProbe = new StateUsageProbe(servers);
    zooKeeper = cluster.config().zooKeeper() == null ? null : new ZooKeeperSession(cluster, null);
    mayDescribeCluster = !restrictsAccess;
  }

  /** Creates an inspector that sees only Kafka, from another process and without history. */
  ClusterHealthInspector() {
    servers = LocalServerStatusProvider.NONE;
    restrictsAccess = true;
    requiresLogin = false;
    lags = (kafka, metadata, skipped) -> null;
    stateProbe = new StateUsageProbe(servers);
    quorumProbe = new MetadataQuorumProbe(true);
    zooKeeper = null;
  }

  /**
   * Runs the health checks and returns a snapshot of the cluster's health.
   *
   * @param kafka the user's client, or null if the console shows only ZooKeeper
   * @throws OperationException if Kafka no longer accepts the user's credentials
   */
  public ClusterHealthSnapshot inspect(@Nullable KafkaClusterClient kafka) {
    List<SkippedHealthCheck> skipped = new ArrayList<>();
    if (kafka == null) {
      List<StateUsage> usages = new ArrayList<>(stateProbe.local());
      List<PeerReports> voters = new ArrayList<>();
      EnsembleHealth ensemble = inspectZooKeeper(usages, voters, skipped);
      return new ClusterHealthSnapshot(
          null, null, ensemble, PeerReports.merge(voters), usages, true, skipped);
    }
    try {
      Metadata.Response metadata = kafka.allMetadata();
      if (restrictsAccess) {
        mayDescribeCluster = mayDescribe(kafka);
      }
      return withKafka(surveyor.survey(kafka, metadata, mayDescribeCluster), mayDescribeCluster);
    } catch (OperationException e) {
      if (e.kind() == Kind.UNAUTHENTICATED && requiresLogin) {
        throw e;
      }
      return withoutKafka(e.getMessage());
    }
  }

  private boolean mayDescribe(KafkaClusterClient kafka) {
    try {
      return ClusterAuthorizedOperations.fetch(kafka).describe();
    } catch (OperationException e) {
      // Event Hubs does not tell, and has nothing that the permission would show.
      if (e.kind() == Kind.UNSUPPORTED
          && !requiresLogin
          && !kafka.supports(ApiKey.DESCRIBE_LOG_DIRS)) {
        return true;
      }
      throw e;
    }
  }

  /** Describes the metadata quorum, which needs Describe permission on the cluster. */
  public KraftStatus inspectKraft(KafkaClusterClient kafka) {
    return KraftStatus.fetch(kafka, quorumProbe);
  }

  /** Returns a health snapshot for when no broker responds. Checks that need Kafka are skipped. */
  public ClusterHealthSnapshot withoutKafka(String failure) {
    List<SkippedHealthCheck> skipped = new ArrayList<>();
    EnumSet<ClusterProblemKind> unknown = EnumSet.complementOf(EnumSet.of(KAFKA_UNREACHABLE));
    List<StateUsage> usages = new ArrayList<>(mayDescribeCluster ? stateProbe.local() : List.of());
    List<PeerReports> voters = new ArrayList<>();
    EnsembleHealth ensemble = mayDescribeCluster ? inspectZooKeeper(usages, voters, skipped) : null;
    if (ensemble != null) {
      unknown.removeAll(List.of(NO_QUORUM, ENSEMBLE_MEMBER_DOWN));
    } else if (zooKeeper != null && !mayDescribeCluster) {
      skipped.add(
          new SkippedHealthCheck(
              "ZooKeeper", "Only a broker can confirm that you may see the ensemble."));
    }
    skipped.add(
        new SkippedHealthCheck(
            "Brokers, partitions and groups", "No broker responds.", List.copyOf(unknown)));
    String localReason = servers.nodeHealth().reasonNotReady();
    return new ClusterHealthSnapshot(
        null,
        localReason == null ? failure : failure + " This node is not ready: " + localReason + ".",
        ensemble,
        PeerReports.merge(voters),
        usages,
        mayDescribeCluster,
        skipped);
  }

  private ClusterHealthSnapshot withKafka(BrokerSurvey survey, boolean mayDescribe) {
    KafkaClusterClient kafka = survey.kafka();
    Metadata.Response metadata = survey.metadata();
    CrossCheck crossCheck = survey.crossCheck();
    List<SkippedHealthCheck> skipped = new ArrayList<>(crossCheck.failures());
    List<BrokerHealth> brokers = survey.brokers();
    List<Integer> reachable = survey.responding();
    List<PeerReports> voters = new ArrayList<>(List.of(crossCheck.voters()));
    EnsembleHealth ensemble = null;
    PeerReports cutOff = PeerReports.NONE;
    List<HangingTransaction> hanging = List.of();
    List<StateUsage> usages = new ArrayList<>();
    if (mayDescribe) {
      usages.addAll(stateProbe.local());
      ensemble = inspectEnsemble(kafka, reachable, usages, voters, skipped);
      if (ensemble != null
          && ensemble.type() == EnsembleHealth.Type.KRAFT
          && ensemble.hasQuorum()) {
        List<DescribeCluster.Response.Broker> fenced = fencedBrokers(kafka);
        brokers = BrokerHealth.withFenced(brokers, fenced);
        cutOff = fencedProbe.cutOff(kafka.cluster(), metadata, fenced, () -> fencedBrokers(kafka));
      }
      hanging = transactions.find(kafka, metadata, reachable, skipped);
      noteUncheckedLogDirs(brokers, skipped);
      if (crossCheck.failures().isEmpty()) {
        NetworkProblems.noteUncheckedLinks(
            crossCheck,
            reachable,
            BrokerSurvey.controllerIsBroker(kafka) ? null : ensemble,
            skipped);
      }
    } else {
      skipped.add(
          new SkippedHealthCheck(
              "Disks, heaps, links, the ensemble and transactions",
              NEEDS_DESCRIBE,
              ClusterProblemKind.LINK_DOWN,
              ClusterProblemKind.STATE_FILLING,
              ClusterProblemKind.TIERED_STORAGE_FAILING,
              LOG_DIR_FILLING,
              LOG_DIR_OFFLINE,
              NO_QUORUM,
              ENSEMBLE_MEMBER_DOWN,
              ClusterProblemKind.VOTER_BEHIND,
              HANGING_TRANSACTIONS));
      skipped.add(
          new SkippedHealthCheck(
              "Topics and groups that you may not describe",
              "A broker that is down appears only if it holds a replica of one of your topics."));
    }
    String tiering = mayDescribe ? servers.tieringProblem() : null;
    KafkaState state =
        new KafkaState(
            metadata,
            controllerId(kafka, metadata, ensemble),
            brokers,
            crossCheck,
            cutOff,
            MinIsrLookup.fetch(survey, skipped),
            hanging,
            lags.fetch(kafka, metadata, skipped),
            tiering == null ? Map.of() : Map.of(servers.nodeName(), tiering));
    return new ClusterHealthSnapshot(
        state, null, ensemble, PeerReports.merge(voters), usages, mayDescribe, skipped);
  }

  private static List<DescribeCluster.Response.Broker> fencedBrokers(KafkaClusterClient kafka) {
    return Objects.requireNonNullElse(MetadataQuorumProbe.fencedBrokers(kafka), List.of());
  }

  /**
   * Returns the id of the active controller. In KRaft mode, a Metadata response names a random
   * broker as the controller, so the leader of the metadata quorum is used instead. Only a broker
   * whose controller is another broker supports UpdateMetadata.
   */
  private @Nullable Integer controllerId(
      KafkaClusterClient kafka, Metadata.Response metadata, @Nullable EnsembleHealth ensemble) {
    if (zooKeeper != null || kafka.supports(ApiKey.UPDATE_METADATA)) {
      return metadata.controllerId() < 0 ? null : metadata.controllerId();
    }
    Long leaderId = ensemble == null ? null : ensemble.leaderId();
    return leaderId == null ? null : leaderId.intValue();
  }

  private static void noteUncheckedLogDirs(
      List<BrokerHealth> brokers, List<SkippedHealthCheck> skipped) {
    if (brokers.stream().anyMatch(broker -> broker.status() != BrokerHealth.Status.UP)) {
      skipped.add(
          new SkippedHealthCheck(
              "Some disks",
              "Only brokers that respond report their log directories.",
              LOG_DIR_FILLING,
              LOG_DIR_OFFLINE));
    }
    if (brokers.stream()
        .flatMap(broker -> broker.logDirs().stream())
        .anyMatch(directory -> directory.online() && directory.totalBytes() == null)) {
      skipped.add(new SkippedHealthCheck("Disk space", NEEDS_NEWER_BROKER));
    }
  }

  private @Nullable EnsembleHealth inspectEnsemble(
      KafkaClusterClient kafka,
      List<Integer> reachable,
      List<StateUsage> usages,
      List<PeerReports> voters,
      List<SkippedHealthCheck> skipped) {
    if (zooKeeper != null) {
      return inspectZooKeeper(usages, voters, skipped);
    }
    try {
      EnsembleHealth quorum = EnsembleHealth.of(quorumProbe.describe(kafka, reachable));
      if (!quorum.hasQuorum()) {
        skipped.add(
            new SkippedHealthCheck(
                "Individual voters",
                "Only a leader knows their state.",
                ENSEMBLE_MEMBER_DOWN,
                ClusterProblemKind.VOTER_BEHIND));
      }
      return quorum;
    } catch (OperationException e) {
      String reason = e.kind() == Kind.UNSUPPORTED ? NEEDS_ZOOKEEPER : e.getMessage();
      skipped.add(
          new SkippedHealthCheck(
              "The ensemble",
              reason,
              NO_QUORUM,
              ENSEMBLE_MEMBER_DOWN,
              ClusterProblemKind.VOTER_BEHIND));
      return null;
    }
  }

  private @Nullable EnsembleHealth inspectZooKeeper(
      List<StateUsage> usages, List<PeerReports> voters, List<SkippedHealthCheck> skipped) {
    if (zooKeeper == null) {
      return null;
    }
    try {
      EnsembleStatus status = EnsembleStatus.fetch(zooKeeper);
      for (String warning : status.warnings()) {
        skipped.add(new SkippedHealthCheck("Some ZooKeeper servers", warning));
      }
      if (!status.hasQuorum()) {
        skipped.add(
            new SkippedHealthCheck(
                "Individual ZooKeeper servers",
                "None can serve without a quorum.",
                ENSEMBLE_MEMBER_DOWN));
      }
      usages.addAll(stateProbe.remote(zooKeeper, status.members(), skipped));
      voters.addAll(EnsembleLinkProbe.fetch(zooKeeper, status.members(), skipped).values());
      return EnsembleHealth.of(status);
    } catch (OperationException e) {
      skipped.add(
          new SkippedHealthCheck("ZooKeeper", e.getMessage(), NO_QUORUM, ENSEMBLE_MEMBER_DOWN));
      return null;
    }
  }

  @Override
  public void close() {
    if (zooKeeper != null) {
      zooKeeper.close();
    }
  }
}
