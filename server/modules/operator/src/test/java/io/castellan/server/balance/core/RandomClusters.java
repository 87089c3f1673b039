package io.castellan.server.balance.core;

import io.castellan.server.balance.core.ClusterLoad.Broker;
import io.castellan.server.balance.core.ClusterLoad.Partition;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/** Clusters for the planner's tests and its benchmark. */
public final class RandomClusters {
  static final long GIB = 1L << 30;

  private RandomClusters() {}

  /** Returns empty brokers with ids from 0, which are assigned to the racks in turn. */
  public static ClusterLoad brokers(int count, int racks) {
    ClusterLoad cluster = new ClusterLoad(new TreeMap<>(), new TreeMap<>());
    for (int id = 0; id < count; id++) {
      cluster
          .brokers()
          .put(
              id,
              new Broker(
                  id, racks == 0 ? null : "rack-" + id % racks, true, 0, ClusterLoad.UNLIMITED));
    }
    return cluster;
  }

  /**
   * Adds partitions on random brokers. Topics differ in size and in traffic by orders of magnitude,
   * and every fifth is empty.
   */
  public static ClusterLoad fill(ClusterLoad cluster, Random random, int partitions, int factor) {
    for (int topic = 0; cluster.partitions().size() < partitions; topic++) {
      double bytes = topic % 5 == 4 ? 0 : GIB * Math.exp(random.nextGaussian());
      double retentionSeconds = 3600 * Math.exp(random.nextGaussian() / 2);
      for (int index = random.nextInt(24);
          index >= 0 && cluster.partitions().size() < partitions;
          index--) {
        List<Integer> replicas =
            random.ints(0, cluster.brokers().size()).distinct().limit(factor).boxed().toList();
        double size = bytes * random.nextDouble(0.7, 1.3);
        put(
            cluster,
            "topic-" + topic,
            index,
            replicas,
            (long) size,
            (long) (size / retentionSeconds));
      }
    }
    return cluster;
  }

  static PartitionId put(
      ClusterLoad cluster,
      String topic,
      int index,
      List<Integer> replicas,
      long bytes,
      long bytesPerSecond) {
    PartitionId id = new PartitionId(topic, index);
    cluster
        .partitions()
        .put(id, new Partition(replicas, replicas.get(0), replicas, bytes, bytesPerSecond, false));
    return id;
  }

  static void setCapacity(ClusterLoad cluster, int id, long bytes) {
    cluster
        .brokers()
        .computeIfPresent(id, (key, old) -> new Broker(id, old.rack(), true, 0, bytes));
  }

  public static List<Move> balance(ClusterLoad cluster) {
    return ReassignmentPlanner.balance(cluster, Set.of(), PlanLimits.DEFAULT);
  }

  /** Returns the largest distance of a broker's load from the mean, as a fraction of the mean. */
  public static double imbalance(ClusterLoad cluster, ToLongFunction<ClusterLoad.Share> load) {
    var loads = cluster.shares().values().stream().mapToLong(load).summaryStatistics();
    return Math.max(
        loads.getMax() / loads.getAverage() - 1, 1 - loads.getMin() / loads.getAverage());
  }

  /** Returns what any plan must copy to bring every broker within 10% of the mean disk use. */
  public static double leastBytes(ClusterLoad cluster) {
    long[] used = cluster.shares().values().stream().mapToLong(ClusterLoad.Share::bytes).toArray();
    double mean = LongStream.of(used).average().orElseThrow();
    return LongStream.of(used).mapToDouble(bytes -> Math.max(0, 0.9 * mean - bytes)).sum();
  }
}
