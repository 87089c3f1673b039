package io.castellan.server.console.brokers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.brokers.BrokerLogDirectory;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The brokers of the cluster, as listed in the web console. Their replica and leader counts include
 * only topics that the user may describe.
 *
 * @param warnings messages about cluster data that could not be fetched
 */
public record BrokerList(
    List<BrokerSummary> brokers,
    @OpenApiDescription("Partitions whose preferred leader is in sync but is not the leader")
        int electablePartitions,
    @OpenApiDescription("Whether a broker has a replication throttle") boolean throttled,
    List<String> warnings) {

  /** One row of the broker list. */
  public record BrokerSummary(
      int id,
      @OpenApiDescription("False for a broker that has replicas but is down") boolean live,
      @Nullable String address,
      @Nullable String rack,
      @OpenApiDescription("Always false in an Apache Kafka cluster in KRaft mode")
          boolean controller,
      int replicas,
      int outOfSyncReplicas,
      int leaders,
      int preferredLeaders,
      @OpenApiDescription("Empty without Describe on the cluster")
          List<BrokerLogDirectory> logDirs) {

    /** Returns the total size in bytes of the replicas on this broker, or null if it is unknown. */
    public @Nullable Long sizeBytes() {
      return logDirs.stream().map(BrokerLogDirectory::sizeBytes).reduce(Long::sum).orElse(null);
    }

    /**
     * Returns the highest disk usage, in percent, among the broker's log directories. Returns null
     * if the broker does not report disk usage.
     */
    public @Nullable Integer highestUsedPercent() {
      return logDirs.stream()
          .map(BrokerLogDirectory::usedPercent)
          .filter(Objects::nonNull)
          .max(Integer::compare)
          .orElse(null);
    }
  }

  static BrokerList fetch(UserSession session, NoParameters input) {
    KafkaClusterClient kafka = session.kafka();
    ClusterReplicaAssignment cluster = ClusterReplicaAssignment.fetch(kafka);
    Set<String> warnings = new LinkedHashSet<>();
    return new BrokerList(
        summarize(kafka, cluster, cluster.brokerIds(), warnings),
        cluster.electablePartitions().size(),
        !ReassignmentThrottle.fetchRates(kafka, cluster.liveBrokers().keySet(), warnings::add)
            .isEmpty(),
        List.copyOf(warnings));
  }

  static List<BrokerSummary> summarize(
      KafkaClusterClient kafka,
      ClusterReplicaAssignment cluster,
      Set<Integer> ids,
      Set<String> warnings) {
    List<Integer> live = ids.stream().filter(cluster.liveBrokers()::containsKey).toList();
    LogDirUsage usage = LogDirUsage.fetch(kafka, live, null, warnings::add);
    if (usage.byBroker().containsValue(List.of())) {
      warnings.add("Log directories and disk use need Describe permission on the cluster.");
    }
    Collection<Metadata.Response.Partition> partitions = cluster.partitions().values();
    Map<Integer, Integer> replicas =
        ClusterReplicaAssignment.countByBroker(
            partitions, Metadata.Response.Partition::replicaNodes);
    Map<Integer, Integer> inSync =
        ClusterReplicaAssignment.countByBroker(partitions, Metadata.Response.Partition::isrNodes);
    Map<Integer, Integer> leaders =
        ClusterReplicaAssignment.countByBroker(partitions, p -> List.of(p.leaderId()));
    Map<Integer, Integer> preferred =
        ClusterReplicaAssignment.countByBroker(partitions, p -> p.replicaNodes().subList(0, 1));
    boolean controllerIsKnown = reportsRealController(kafka);

    List<BrokerSummary> summaries = new ArrayList<>();
    for (int id : ids) {
      Metadata.Response.Broker broker = cluster.liveBrokers().get(id);
      summaries.add(
          new BrokerSummary(
              id,
              broker != null,
              broker == null ? null : new HostPort(broker.host(), broker.port()).toString(),
              broker == null ? null : broker.rack(),
              controllerIsKnown && id == cluster.controllerId(),
              replicas.getOrDefault(id, 0),
              replicas.getOrDefault(id, 0) - (broker == null ? 0 : inSync.getOrDefault(id, 0)),
              leaders.getOrDefault(id, 0),
              preferred.getOrDefault(id, 0),
              BrokerLogDirectory.of(usage, id)));
    }
    return summaries;
  }

  /**
   * Returns whether the controller id in Metadata responses is the real controller. A KRaft broker
   * reports a random broker instead (KIP-590). KRaft brokers are recognized by their lack of
   * support for UpdateMetadata.
   */
  private static boolean reportsRealController(KafkaClusterClient kafka) {
    return kafka.supports(ApiKey.UPDATE_METADATA);
  }
}
