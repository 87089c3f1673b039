package io.castellan.server.balance;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeLogDirs.Response.Result;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Disk;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A broker's log directories, as DescribeLogDirs reports them. */
final class BrokerDisks {
  /** What a file system takes for itself. Ext4 reserves 5%. */
  private static final double OVERHEAD = 0.07;

  /** What may be written between a broker's looks at two directories, at most. */
  private static final long MAX_DRIFT_BYTES = 64 << 20;

  private static final double MAX_DRIFT = 0.002;

  /** The same for different brokers' looks, as a fraction of the volume. */
  private static final double MAX_BROKER_DRIFT = 0.01;

  private record Log(long bytes, String path) {}

  private final Map<PartitionId, Log> logs = new HashMap<>();
  private final Map<PartitionId, Log> futureLogs = new HashMap<>();
  private final List<Result> online = new ArrayList<>();
  private final List<String> offline = new ArrayList<>();

  /** Stands for a broker that has not responded. */
  BrokerDisks() {}

  BrokerDisks(DescribeLogDirs.Response response) {
    // Before version 3, a denied request only has no results.
    short denied = response.results().isEmpty() ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code() : 0;
    ClusterException.check(
        response.errorCode() == 0 ? denied : response.errorCode(),
        null,
        "describe log directories");
    response.results().stream().sorted(Comparator.comparing(Result::logDir)).forEach(this::add);
  }

  private void add(Result directory) {
    if (directory.errorCode() != 0) {
      offline.add(directory.logDir());
      return;
    }
    online.add(directory);
    for (var topic : directory.topics()) {
      for (var log : topic.partitions()) {
        (log.isFutureKey() ? futureLogs : logs)
            .put(
                new PartitionId(topic.name(), log.partitionIndex()),
                new Log(log.partitionSize(), directory.logDir()));
      }
    }
  }

  boolean listsAllLogs() {
    return offline.isEmpty() && !online.isEmpty();
  }

  /**
   * Describes the broker for the planner.
   *
   * @param movable the partitions that the planner knows
   * @param assigned those of them that this broker should have. Its logs of the others are foreign
   *     files.
   * @param oneVolume the result of {@link #areOneVolume} for the cluster
   */
  ClusterLoad.Broker describe(
      int id,
      @Nullable String rack,
      Set<PartitionId> movable,
      Predicate<PartitionId> assigned,
      boolean oneVolume) {
    if (online.isEmpty() && offline.isEmpty()) {
      return new ClusterLoad.Broker(id, rack, true, 0, ClusterLoad.UNLIMITED);
    }
    List<Disk> disks = new ArrayList<>();
    boolean onlyVolume = oneVolume && !online.isEmpty();
    for (List<Result> alike : onlyVolume ? List.of(online) : groupBySpace()) {
      boolean mayBeShared = mayBeShared(alike);
      for (List<Result> volume :
          onlyVolume || (mayBeShared && !mayBeSeparate(alike))
              ? List.of(alike)
              : alike.stream().map(List::of).toList()) {
        Result first = volume.get(0);
        long other = bytes(volume, log -> !movable.contains(log));
        long own = bytes(volume, log -> movable.contains(log) && assigned.test(log));
        Disk.Sharing sharing =
            mayBeShared && volume.size() < alike.size() ? Disk.Sharing.UNKNOWN : Disk.Sharing.NONE;
        disks.add(
            new Disk(
                volume.stream().map(Result::logDir).toList(),
                volume.stream().filter(each -> !each.isCordoned()).map(Result::logDir).toList(),
                hasSize(first) ? first.totalBytes() : ClusterLoad.UNLIMITED,
                hasSize(first) ? usedBytes(first) - own - other : 0,
                other,
                onlyVolume ? Disk.Sharing.ALL : sharing));
      }
    }
    disks.sort(Comparator.comparing(Disk::name));
    return new ClusterLoad.Broker(id, rack, disks.stream().anyMatch(Disk::isOpen), disks, offline);
  }

  /**
   * Returns whether all directories report the same space, which holds all logs and other files
   * too.
   */
  static boolean areOneVolume(Collection<BrokerDisks> brokers) {
    List<Result> all = brokers.stream().flatMap(broker -> broker.online.stream()).toList();
    long total = all.isEmpty() ? 0 : all.get(0).totalBytes();
    var used = all.stream().mapToLong(BrokerDisks::usedBytes).summaryStatistics();
    return total > 0
        && all.stream().allMatch(each -> hasSize(each) && each.totalBytes() == total)
        && used.getMax() - used.getMin() <= MAX_BROKER_DRIFT * total
        && used.getMin() - bytes(all, log -> true) > OVERHEAD * total;
  }

  /** The response names no volumes, but directories on the same one report the same space. */
  private Collection<List<Result>> groupBySpace() {
    List<List<Result>> groups = new ArrayList<>();
    for (Result directory : online) {
      groups.stream()
          .filter(group -> hasSameSpace(group.get(0), directory))
          .findFirst()
          .ifPresentOrElse(
              group -> group.add(directory), () -> groups.add(new ArrayList<>(List.of(directory))));
    }
    return groups;
  }

  private static boolean hasSameSpace(Result one, Result other) {
    return hasSize(one)
        && one.totalBytes() == other.totalBytes()
        && Math.abs(one.usableBytes() - other.usableBytes()) <= driftBytes(one);
  }

  /** One volume would have to hold the logs of all. */
  private static boolean mayBeShared(List<Result> alike) {
    return alike.size() > 1
        && bytes(alike, log -> true) <= usedBytes(alike.get(0)) + driftBytes(alike.get(0));
  }

  /** Separate disks are equally full if they have equally large logs, and little else. */
  private static boolean mayBeSeparate(List<Result> alike) {
    var foreign =
        alike.stream()
            .mapToLong(each -> usedBytes(each) - bytes(List.of(each), log -> true))
            .summaryStatistics();
    Result first = alike.get(0);
    return foreign.getMax() <= OVERHEAD * first.totalBytes()
        && foreign.getMax() - foreign.getMin() <= 2 * driftBytes(first);
  }

  /** Brokers before 3.3 report -1, and elastic file systems the largest possible size. */
  private static boolean hasSize(Result directory) {
    return directory.usableBytes() >= 0
        && directory.totalBytes() > 0
        && directory.totalBytes() < 1L << 56;
  }

  private static long usedBytes(Result directory) {
    return directory.totalBytes() - directory.usableBytes();
  }

  private static long driftBytes(Result directory) {
    return Math.min(MAX_DRIFT_BYTES, (long) (MAX_DRIFT * directory.totalBytes()));
  }

  private static long bytes(List<Result> directories, Predicate<PartitionId> counts) {
    return directories.stream()
        .flatMap(directory -> directory.topics().stream())
        .flatMap(topic ->
            topic.partitions().stream()
                .filter(log -> counts.test(new PartitionId(topic.name(), log.partitionIndex()))))
        .mapToLong(DescribeLogDirs.Response.Partition::partitionSize)
        .sum();
  }

  Stream<String> topics() {
    return logs.keySet().stream().map(PartitionId::topic).distinct();
  }

  long size(PartitionId id) {
    Log log = logs.get(id);
    return log == null ? 0 : log.bytes;
  }

  long futureSize(PartitionId id) {
    Log log = futureLogs.get(id);
    return log == null ? 0 : log.bytes;
  }

  /** Returns null if the broker has no such log, or only one directory. */
  ClusterLoad.@Nullable Location location(PartitionId id) {
    Log log = online.size() + offline.size() > 1 ? logs.get(id) : null;
    return log == null
        ? null
        : new ClusterLoad.Location(log.path, futureLogs.getOrDefault(id, log).path);
  }
}
