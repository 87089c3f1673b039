package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.ops.OpenApiDescription;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The state of a broker that is registered or holds replicas. */
public record BrokerHealth(
    int id,
    Status status,
    @OpenApiDescription("The advertised address; null while the broker is down")
        @Nullable String address,
    @Nullable String rack,
    @OpenApiDescription("Why the broker is unreachable") @Nullable String failure,
    @OpenApiDescription("Counts only the topics that the user may describe") int leaders,
    @OpenApiDescription("Counts only the topics that the user may describe") int replicas,
    @OpenApiDescription("Needs Describe on the cluster") List<LogDir> logDirs,
    @OpenApiDescription(
            "Whether a broker that is down is still registered with the KRaft controller")
        boolean fenced,
    @OpenApiDescription(
            "Whether an unreachable broker has accepted the connection, and is only late")
        boolean slow) {
  /** Whether a broker serves clients. */
  public enum Status {
    UP,
    /** The broker is registered, but does not respond at its advertised address. */
    UNREACHABLE,
    /** The broker is fenced, or is not registered although replicas are assigned to it. */
    DOWN
  }

  /** A log directory and the size of its volume, which Kafka reports since 3.3 (KIP-827). */
  public record LogDir(
      String path, boolean online, @Nullable Long totalBytes, @Nullable Long usableBytes) {
    private static final long MIN_FREE_BYTES = 1 << 20;

    boolean hasNoRoom() {
      return usableBytes != null && usableBytes < MIN_FREE_BYTES;
    }

    /**
     * Returns the percentage of the volume that is in use or reserved, or null if it is not known.
     */
    public @Nullable Integer usedPercent() {
      return totalBytes == null || usableBytes == null || totalBytes <= 0
          ? null
          : (int) (100.0 * (totalBytes - usableBytes) / totalBytes);
    }
  }

  /**
   * Returns the health of every broker that is registered or holds a replica, sorted by id.
   *
   * @param logDirs the log directories of the brokers that responded
   * @param failures the reason for each registered broker that did not respond
   * @param slow those of them that were connected
   */
  static List<BrokerHealth> of(
      Metadata.Response metadata,
      Map<Integer, List<LogDir>> logDirs,
      Map<Integer, String> failures,
      Set<Integer> slow) {
    Map<Integer, Integer> leaders = new HashMap<>();
    Map<Integer, Integer> replicas = new HashMap<>();
    for (Metadata.Response.Topic topic : metadata.topics()) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        leaders.merge(partition.leaderId(), 1, Integer::sum);
        partition.replicaNodes().forEach(id -> replicas.merge(id, 1, Integer::sum));
      }
    }
    Map<Integer, BrokerHealth> brokers = new TreeMap<>();
    replicas.forEach((id, count) ->
        brokers.put(
            id,
            new BrokerHealth(
                id, Status.DOWN, null, null, null, 0, count, List.of(), false, false)));
    for (Metadata.Response.Broker broker : metadata.brokers()) {
      int id = broker.nodeId();
      brokers.put(
          id,
          new BrokerHealth(
              id,
              failures.containsKey(id) ? Status.UNREACHABLE : Status.UP,
              new HostPort(broker.host(), broker.port()).toString(),
              broker.rack(),
              failures.get(id),
              leaders.getOrDefault(id, 0),
              replicas.getOrDefault(id, 0),
              logDirs.getOrDefault(id, List.of()),
              false,
              slow.contains(id)));
    }
    return List.copyOf(brokers.values());
  }

  /** Returns the ids of the brokers that are up. */
  static List<Integer> responding(List<BrokerHealth> brokers) {
    return brokers.stream()
        .filter(broker -> broker.status == Status.UP)
        .map(BrokerHealth::id)
        .toList();
  }

  /** Marks the fenced brokers, and adds those that have no replicas. */
  static List<BrokerHealth> withFenced(
      List<BrokerHealth> brokers, List<DescribeCluster.Response.Broker> fenced) {
    Map<Integer, BrokerHealth> byId = new TreeMap<>();
    brokers.forEach(broker -> byId.put(broker.id(), broker));
    for (DescribeCluster.Response.Broker broker : fenced) {
      BrokerHealth known = byId.get(broker.brokerId());
      if (known == null || known.status() == Status.DOWN) {
        byId.put(
            broker.brokerId(),
            new BrokerHealth(
                broker.brokerId(),
                Status.DOWN,
                null,
                broker.rack(),
                null,
                0,
                known == null ? 0 : known.replicas(),
                List.of(),
                true,
                false));
      }
    }
    return List.copyOf(byId.values());
  }

  /** Returns the usage of the broker's fullest volume, or null if it is not known. */
  public @Nullable Integer diskUsedPercent() {
    Integer highest = null;
    for (LogDir directory : logDirs) {
      Integer used = directory.usedPercent();
      if (used != null && (highest == null || used > highest)) {
        highest = used;
      }
    }
    return highest;
  }
}
