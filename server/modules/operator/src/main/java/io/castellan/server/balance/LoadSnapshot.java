package io.castellan.server.balance;

import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Move;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.logs.LogCluster;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster's load and its reassignments in progress, as the admin API shows them. */
public final class LoadSnapshot {
  private final Map<PartitionId, Move> ongoing = new TreeMap<>();
  private final Map<Integer, BrokerDisks> disks = new TreeMap<>();
  private final Map<PartitionId, List<Integer>> offline = new HashMap<>();
  private final ClusterLoad load = new ClusterLoad(new TreeMap<>(), new TreeMap<>());
  private final List<Move> amqpMoves;

  /** Reads all but the traffic. It fails unless every live broker responds. */
  public LoadSnapshot(ClusterClient client) {
    this(
        client,
        failure -> {
          throw failure;
        });
  }

  /**
   * Reports each broker that does not respond, and takes its logs' sizes from the other replicas.
   */
  public LoadSnapshot(ClusterClient client, Consumer<ClusterException> onSilence) {
    ReassignmentCalls.ongoing(client).forEach(move -> ongoing.put(move.partition(), move));
    amqpMoves =
        ongoing.values().stream()
            .filter(move -> LogCluster.isPrivate(move.partition().topic()))
            .toList();
    Metadata.Response metadata = client.allMetadata();
    if (metadata.brokers().isEmpty()) {
      throw ClusterException.unavailable("The broker has no metadata yet.");
    }
    Map<Integer, KafkaCall<?, DescribeLogDirs.Response>> calls = new TreeMap<>();
    for (var broker : metadata.brokers()) {
      calls.put(broker.nodeId(), PartitionCalls.logDirs(null));
    }
    client
        .sendToEach(calls, false, onSilence)
        .forEach((id, response) -> disks.put(id, new BrokerDisks(response)));
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      for (var partition : topic.partitions()) {
        if (!LogCluster.isPrivate(name) && !partition.replicaNodes().isEmpty()) {
          add(new PartitionId(name, partition.partitionIndex()), partition);
        }
      }
    }
    ongoing.keySet().removeIf(id -> LogCluster.isPrivate(id.topic()));
    boolean oneVolume = BrokerDisks.areOneVolume(disks.values());
    for (var broker : metadata.brokers()) {
      load.brokers()
          .put(
              broker.nodeId(),
              disks
                  .computeIfAbsent(broker.nodeId(), id -> new BrokerDisks())
                  .describe(
                      broker.nodeId(),
                      broker.rack(),
                      load.partitions().keySet(),
                      id -> isAssigned(broker.nodeId(), id),
                      oneVolume));
    }
  }

  private boolean isAssigned(int broker, PartitionId id) {
    Move move = ongoing.get(id);
    return load.partition(id).replicas().contains(broker)
        || (move != null && move.from().contains(broker));
  }

  private Map<Integer, ClusterLoad.Location> locations(List<Integer> replicas, PartitionId id) {
    Map<Integer, ClusterLoad.Location> locations = new HashMap<>();
    for (int broker : replicas) {
      BrokerDisks found = disks.get(broker);
      ClusterLoad.Location location = found == null ? null : found.location(id);
      if (location != null) {
        locations.put(broker, location);
      }
    }
    return Map.copyOf(locations);
  }

  private void add(PartitionId id, Metadata.Response.Partition partition) {
    Move move = ongoing.get(id);
    load.partitions()
        .put(
            id,
            new ClusterLoad.Partition(
                move == null ? partition.replicaNodes() : move.to(),
                partition.leaderId(),
                partition.isrNodes(),
                largest(partition.replicaNodes(), id),
                0,
                move != null || partition.leaderId() < 0,
                locations(partition.replicaNodes(), id)));
    if (!partition.offlineReplicas().isEmpty()) {
      offline.put(id, partition.offlineReplicas());
    }
  }

  public ClusterLoad load() {
    return load;
  }

  /** Returns the reassignments in progress, without the AMQP server's own. */
  Map<PartitionId, Move> ongoing() {
    return ongoing;
  }

  /** Returns false for a broker that is down or has an offline directory. */
  boolean listsAllLogs(int broker) {
    BrokerDisks found = disks.get(broker);
    return found != null && found.listsAllLogs();
  }

  boolean hasAmqp() {
    return disks.keySet().stream().flatMap(this::topicsOn).anyMatch(LogCluster::isPrivate);
  }

  boolean amqpMoves() {
    return !amqpMoves.isEmpty();
  }

  /** Returns a number that falls whenever the AMQP server gains on a copy, or ends a move. */
  long amqpBacklog() {
    long backlog = amqpMoves.size() - copiedBytes(amqpMoves);
    for (Move move : amqpMoves) {
      backlog += move.adding().size() * largest(move.from(), move.partition());
    }
    return backlog;
  }

  private long largest(List<Integer> replicas, PartitionId id) {
    return replicas.stream().mapToLong(broker -> size(broker, id)).max().orElse(0);
  }

  /** Returns the topics of which a broker has logs, whether the user may describe them or not. */
  Stream<String> topicsOn(int broker) {
    BrokerDisks found = disks.get(broker);
    return found == null ? Stream.empty() : found.topics();
  }

  private long size(int broker, PartitionId id) {
    BrokerDisks found = disks.get(broker);
    return found == null ? 0 : found.size(id);
  }

  /** Returns what the new replicas of these moves have copied so far. */
  long copiedBytes(Collection<Move> moves) {
    return moves.stream()
        .flatMapToLong(move -> move.copying().stream().mapToLong(id -> copiedBytes(id, move)))
        .sum();
  }

  long copiedBytes(int broker, Move move) {
    BrokerDisks found = disks.get(broker);
    return found != null && move.from().contains(broker)
        ? found.futureSize(move.partition())
        : size(broker, move.partition());
  }

  /** Returns why a move in progress cannot complete at present, or null. */
  @Nullable String obstacle(Move move) {
    for (int id : move.reassigns() ? move.to() : move.relocating()) {
      if (!disks.containsKey(id)) {
        return "broker " + id + " is down";
      } else if (offline.getOrDefault(move.partition(), List.of()).contains(id)
          || (!move.reassigns() && disks.get(id).location(move.partition()) == null)) {
        return "the replica of " + move.partition() + " on broker " + id + " is offline";
      }
    }
    return move.reassigns() && load.partition(move.partition()).leader() < 0
        ? move.partition() + " has no leader"
        : null;
  }
}
