package io.castellan.server.zk.admin;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.ensemble.LearnerTable;
import io.castellan.server.zk.ensemble.Observing;
import io.castellan.server.zk.metrics.NamespaceBytes;
import io.castellan.server.zk.metrics.ProposalSizes;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.Peers;
import io.castellan.server.zk.request.Clients;
import io.castellan.server.zk.tree.QuotaTotals;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Registers the ZooKeeper server's gauges under Apache ZooKeeper's metric names. */
public final class ServerGauges {
  private ServerGauges() {}

  /**
   * Registers the gauges.
   *
   * @param clients the connected clients, owned by the ensemble lane
   * @param startedMs the server's start time on the lane's monotonic clock
   */
  public static void register(
      MetricRegistry registry, Clients clients, Ensemble ensemble, long startedMs) {
    registry.gauge("avg_latency", () -> StatText.averageMs(clients.stats().latency()));
    registry.gauge("min_latency", () -> clients.stats().latency().minMs());
    registry.gauge("max_latency", () -> clients.stats().latency().maxMs());
    registry.gauge("packets_received", () -> clients.stats().received());
    registry.gauge("packets_sent", () -> clients.stats().sent());
    registry.gauge("num_alive_connections", () -> clients.all().size());
    registry.gauge("outstanding_requests", () -> clients.outstanding().count());
    registry.gauge("uptime", () -> ensemble.lane().clock().monotonicMs() - startedMs);
    registry.gauge("znode_count", () -> StatText.nodeCount(ensemble));
    registry.gauge("watch_count", () -> ensemble.watches().watchCount());
    registry.gauge("ephemerals_count", () -> ensemble.tree().ephemerals().count());
    registry.gauge("approximate_data_size", () -> approximateDataBytes(ensemble));
    registry.gauge("global_sessions", () -> ensemble.tree().sessions().size());
    registry.gauge("local_sessions", () -> ensemble.sessions().localCount());
    registry.gauge(
        "connection_drop_probability", () -> clients.connectionThrottle().refusedShare());
    Supplier<QuotaTotals> quotas =
        () -> QuotaTotals.of(ensemble.tree().image(), NamespaceBytes.MAX_NAMES);
    registry.gaugeSet("quota_count_limit_per_namespace", () -> quotas.get().countLimits());
    registry.gaugeSet("quota_bytes_limit_per_namespace", () -> quotas.get().bytesLimits());
    registry.gaugeSet("quota_count_usage_per_namespace", () -> quotas.get().countUsed());
    registry.gaugeSet("quota_bytes_usage_per_namespace", () -> quotas.get().bytesUsed());
    registry.counter("digest_mismatches_count", () -> ensemble.tree().digestMismatchCount());
    if (!ensemble.isAlone()) {
      registry.gauge("learners", () -> learners(ensemble, LearnerTable::count));
      registry.gauge("synced_followers", () -> learners(ensemble, LearnerTable::syncedFollowers));
      registry.gauge("synced_observers", () -> observers(ensemble));
      ofQuorum(registry, ensemble);
    }
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      registry.lateGauge("open_file_descriptor_count", unix::getOpenFileDescriptorCount);
      registry.lateGauge("max_file_descriptor_count", unix::getMaxFileDescriptorCount);
    }
  }

  private static void ofQuorum(MetricRegistry registry, Ensemble ensemble) {
    Peers peers = Objects.requireNonNull(ensemble.peers(), "quorum peers");
    ProposalSizes sizes = peers.metrics().proposalSizes();
    registry.gauge("observer_master_id", peers::learnerMasterId);
    registry.gauge("quorum_size", () -> peers.membership().voters().size());
    registry.gauge("last_proposal_size", sizes::last);
    registry.gauge("min_proposal_size", sizes::min);
    registry.gauge("max_proposal_size", sizes::max);
    registry.gauge(
        "leader_uptime",
        () ->
            ensemble.role() instanceof Leading leading
                ? leading.uptimeMs(ensemble.lane().clock().monotonicMs())
                : 0);
    registry.gauge(
        "pending_syncs",
        () -> ensemble.role() instanceof Leading leading ? leading.pendingSyncs() : 0);
    registry.gauge(
        "synced_non_voting_followers",
        () -> ensemble.role() instanceof Leading leading ? leading.nonVotingFollowers() : 0);
  }

  /** Returns whether Apache ZooKeeper reports this gauge in the server's current role. */
  static boolean appliesToRole(String gauge, Ensemble ensemble) {
    return switch (gauge) {
      case "learners",
          "synced_followers",
          "synced_non_voting_followers",
          "pending_syncs",
          "leader_uptime",
          "last_proposal_size",
          "min_proposal_size",
          "max_proposal_size" ->
          ensemble.role() instanceof Leading;
      case "synced_observers" -> ensemble.role().learners() != null;
      case "observer_master_id" -> ensemble.role() instanceof Observing;
      case "quorum_size" -> !ensemble.isReadOnly();
      default -> true;
    };
  }

  /** Returns a count from the leader's learner table, or 0 if this server is not the leader. */
  private static int learners(Ensemble ensemble, ToIntFunction<LearnerTable> count) {
    return ensemble.role() instanceof Leading leading ? count.applyAsInt(leading.learners()) : 0;
  }

  /**
   * Returns the number of observers that sync from this server, as leader or as observer master.
   */
  private static int observers(Ensemble ensemble) {
    LearnerTable learners = ensemble.role().learners();
    return learners == null ? 0 : learners.syncedObservers();
  }

  /**
   * Returns the size of all paths and data. Apache ZooKeeper counts the root again under the name
   * "/", which adds one byte.
   */
  static long approximateDataBytes(Ensemble ensemble) {
    return ensemble.tree().image().pathAndDataBytes() + 1;
  }
}
