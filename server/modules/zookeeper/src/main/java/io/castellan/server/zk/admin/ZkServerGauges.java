package io.castellan.server.zk.admin;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.zk.metrics.NamespaceTraffic;
import io.castellan.server.zk.metrics.ProposalSizeStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.tree.ZnodeNamespaceQuotaMetrics;
import io.castellan.server.zk.zab.ConnectedLearnerRegistry;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.ZabObserverRole;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Registers the ZooKeeper server's gauges under Apache ZooKeeper's metric names. */
public final class ZkServerGauges {
  private ZkServerGauges() {}

  /**
   * Registers the gauges.
   *
   * @param clients the connected clients, owned by the ensemble lane
   * @param startedMs the server's start time on the lane's monotonic clock
   */
  public static void register(
      MetricRegistry registry,
      ZkConnectionRegistry clients,
      ZkWritePipeline ensemble,
      long startedMs) {
    registry.gauge(
        aliased("avg_latency", "zookeeper_avgrequestlatency"),
        () -> FourLetterStatFormatter.averageMs(clients.stats().latency()));
    registry.gauge(
        aliased("min_latency", "zookeeper_minrequestlatency"),
        () -> clients.stats().latency().minMs());
    registry.gauge(
        aliased("max_latency", "zookeeper_maxrequestlatency"),
        () -> clients.stats().latency().maxMs());
    registry.gauge(
        aliased("packets_received", "zookeeper_packetsreceived"), () -> clients.stats().received());
    registry.gauge(aliased("packets_sent", "zookeeper_packetssent"), () -> clients.stats().sent());
    registry.gauge(
        aliased("num_alive_connections", "zookeeper_numaliveconnections"),
        () -> clients.all().size());
    registry.gauge(
        aliased("outstanding_requests", "zookeeper_outstandingrequests"),
        () -> clients.outstanding().count());
    registry.gauge("uptime", () -> ensemble.lane().clock().monotonicMs() - startedMs);
    registry.gauge(
        aliased("znode_count", "zookeeper_inmemorydatatree_nodecount"),
        () -> FourLetterStatFormatter.nodeCount(ensemble));
    registry.gauge(
        aliased("watch_count", "zookeeper_inmemorydatatree_watchcount"),
        () -> ensemble.watches().watchCount());
    registry.gauge("ephemerals_count", () -> ensemble.tree().ephemerals().count());
    registry.gauge("approximate_data_size", () -> approximateDataBytes(ensemble));
    registry.gauge("global_sessions", () -> ensemble.tree().sessions().size());
    registry.gauge("local_sessions", () -> ensemble.sessions().localCount());
    registry.gauge(
        "connection_drop_probability", () -> clients.connectionThrottle().dropProbability());
    Supplier<ZnodeNamespaceQuotaMetrics> quotas =
        () ->
            ZnodeNamespaceQuotaMetrics.of(ensemble.tree().image(), NamespaceTraffic.MAX_NAMESPACES);
    registry.gaugeSet("quota_count_limit_per_namespace", () -> quotas.get().countLimits());
    registry.gaugeSet("quota_bytes_limit_per_namespace", () -> quotas.get().bytesLimits());
    registry.gaugeSet("quota_count_usage_per_namespace", () -> quotas.get().countUsed());
    registry.gaugeSet("quota_bytes_usage_per_namespace", () -> quotas.get().bytesUsed());
    registry.counter("digest_mismatches_count", () -> ensemble.tree().digestMismatchCount());
    // An unrecoverable error stops the process.
    registry.counter("unrecoverable_error_count", () -> 0);
    registerStateGauges(registry, ensemble.meter().budget());
    if (!ensemble.isStandalone()) {
      registry.gauge("learners", () -> learnerCount(ensemble, ConnectedLearnerRegistry::count));
      registry.gauge(
          "synced_followers",
          () -> learnerCount(ensemble, ConnectedLearnerRegistry::syncedFollowers));
      registry.gauge("synced_observers", () -> syncedObserverCount(ensemble));
      registerQuorumGauges(registry, ensemble);
    }
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      registry.slowGauge("open_file_descriptor_count", unix::getOpenFileDescriptorCount);
      registry.slowGauge("max_file_descriptor_count", unix::getMaxFileDescriptorCount);
    }
  }

  private static void registerStateGauges(MetricRegistry registry, StateBudget budget) {
    registry.gauge("state_bytes", budget::used);
    registry.gauge("state_limit_bytes", budget::limit);
    registry.gaugeSet(
        "state_bytes_per_kind",
        () -> {
          Map<String, Number> bytes = new TreeMap<>();
          for (StateKind kind : StateKind.values()) {
            bytes.put(kind.label(), budget.used(kind));
          }
          return bytes;
        });
    registry.counter(
        "state_refusal_count",
        () -> Arrays.stream(StateKind.values()).mapToLong(budget::refusals).sum());
  }

  private static void registerQuorumGauges(MetricRegistry registry, ZkWritePipeline ensemble) {
    QuorumPeerMonitoringView peers = Objects.requireNonNull(ensemble.peerView(), "quorum peers");
    ProposalSizeStats sizes = peers.metrics().proposalSizes();
    registry.gauge("observer_master_id", peers::learnerMasterId);
    registry.gauge(
        aliased("quorum_size", "zookeeper_quorumsize"), () -> peers.membership().voters().size());
    registry.gauge("last_proposal_size", sizes::last);
    registry.gauge("min_proposal_size", sizes::min);
    registry.gauge("max_proposal_size", sizes::max);
    registry.gauge(
        "leader_uptime",
        () ->
            ensemble.role() instanceof ZabLeaderRole leading
                ? leading.uptimeMs(ensemble.lane().clock().monotonicMs())
                : 0);
    registry.gauge(
        "pending_syncs",
        () -> ensemble.role() instanceof ZabLeaderRole leading ? leading.pendingSyncs() : 0);
    registry.gauge(
        "synced_non_voting_followers",
        () -> ensemble.role() instanceof ZabLeaderRole leading ? leading.nonVotingFollowers() : 0);
  }

  /**
   * Describes a gauge that Apache ZooKeeper also has as an MBean attribute.
   *
   * @param alias the name that Strimzi's jmx_exporter rules give to that attribute
   */
  private static MetricDescriptor aliased(String name, String alias) {
    return MetricDescriptor.of(name, name).withAlias(alias);
  }

  /** Returns whether Apache ZooKeeper reports this gauge in the server's current role. */
  static boolean appliesToRole(String gauge, ZkWritePipeline ensemble) {
    return switch (gauge) {
      case "learners",
          "synced_followers",
          "synced_non_voting_followers",
          "pending_syncs",
          "leader_uptime",
          "last_proposal_size",
          "min_proposal_size",
          "max_proposal_size" ->
          ensemble.role() instanceof ZabLeaderRole;
      case "synced_observers" -> ensemble.role().learners() != null;
      case "observer_master_id" -> ensemble.role() instanceof ZabObserverRole;
      case "quorum_size" -> !ensemble.isReadOnly();
      default -> true;
    };
  }

  /**
   * Returns the number that the {@code count} function computes from this leader's connected
   * learners, or 0 if this server is not the leader.
   */
  private static int learnerCount(
      ZkWritePipeline ensemble, ToIntFunction<ConnectedLearnerRegistry> count) {
    return ensemble.role() instanceof ZabLeaderRole leading
        ? count.applyAsInt(leading.learners())
        : 0;
  }

  /**
   * Returns the number of observers that sync from this server, as leader or as observer master.
   */
  private static int syncedObserverCount(ZkWritePipeline ensemble) {
    ConnectedLearnerRegistry learners = ensemble.role().learners();
    return learners == null ? 0 : learners.syncedObservers();
  }

  /**
   * Returns the total size of all znode paths and data, plus one byte. The extra byte matches
   * Apache ZooKeeper, which counts the root a second time under the path "/".
   */
  static long approximateDataBytes(ZkWritePipeline ensemble) {
    return ensemble.tree().image().pathAndDataBytes() + 1;
  }
}
