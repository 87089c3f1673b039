package io.castellan.server.balance;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A broker's log directories, as DescribeLogDirs reports them. */
final class BrokerDisks {
  private record Log(long bytes, double directoryUse) {}

  private final Map<PartitionId, Log> logs = new HashMap<>();
  private long usedBytes;
  private long freeBytes;
  final boolean hasOffline;
  private boolean open;
  private boolean hidesFreeSpace;

  /** Stands for a broker that has not responded. */
  BrokerDisks() {
    hasOffline = true;
    open = true;
    hidesFreeSpace = true;
  }

  BrokerDisks(DescribeLogDirs.Response response) {
    // Before version 3, a denied request only has no results.
    short denied = response.results().isEmpty() ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code() : 0;
    ClusterException.check(
        response.errorCode() == 0 ? denied : response.errorCode(),
        null,
        "describe log directories");
    response.results().stream().filter(directory -> directory.errorCode() == 0).forEach(this::add);
    hasOffline = response.results().stream().anyMatch(directory -> directory.errorCode() != 0);
  }

  private void add(DescribeLogDirs.Response.Result directory) {
    long used =
        directory.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .mapToLong(DescribeLogDirs.Response.Partition::partitionSize)
            .sum();
    long free = directory.usableBytes();
    // Elastic file systems report the largest possible size.
    boolean known = free >= 0 && free < 1L << 56;
    double use = known ? 1 - (double) free / Math.max(1, used + free) : 0;
    for (var topic : directory.topics()) {
      for (var log : topic.partitions()) {
        if (!log.isFutureKey()) {
          logs.put(
              new PartitionId(topic.name(), log.partitionIndex()),
              new Log(log.partitionSize(), use));
        }
      }
    }
    usedBytes += used;
    if (!directory.isCordoned()) {
      open = true;
      hidesFreeSpace |= !known;
      freeBytes += known ? free : 0;
    }
  }

  ClusterLoad.Broker describe(Metadata.Response.Broker broker, Set<PartitionId> movable) {
    long other =
        logs.keySet().stream().filter(id -> !movable.contains(id)).mapToLong(this::size).sum();
    return new ClusterLoad.Broker(
        broker.nodeId(),
        broker.rack(),
        open,
        other,
        hidesFreeSpace || !open ? ClusterLoad.UNLIMITED : usedBytes + freeBytes);
  }

  Stream<String> topics() {
    return logs.keySet().stream().map(PartitionId::topic).distinct();
  }

  long size(PartitionId id) {
    Log log = logs.get(id);
    return log == null ? 0 : log.bytes;
  }

  /** Returns how full the directory of a log is, from 0 to 1. */
  double directoryUse(PartitionId id) {
    Log log = logs.get(id);
    return log == null ? 0 : log.directoryUse;
  }
}
