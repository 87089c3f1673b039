package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DIMENSIONS;
import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.balance.core.ClusterModel.ROUNDING;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Looks for a cheaper plan to fill new brokers. Where partitions are large, an early choice can
 * force costly swaps among the old brokers. So it takes back some moves at random, balances again,
 * and keeps the result if that copies less and is no less even.
 */
final class PlanTrimmer {
  /**
   * What a plan may copy, as a multiple of the new brokers' shares, before a search is worth it.
   */
  private static final double CHEAP = 1.07;

  /** Bounds the attempts times the replicas, and so the time. A large cluster gets no attempt. */
  private static final int EFFORT = 30_000;

  /** Old brokers whose data differs by more of their shares need moves of their own. */
  private static final double EVEN = 0.15;

  private final ClusterModel model;

  /** The seed is fixed, so that the same cluster gets the same plan. */
  private final SplittableRandom random = new SplittableRandom(0);

  private final double targetCost;

  /** Must be created before the first move. */
  PlanTrimmer(ClusterModel model) {
    this.model = model;
    double lacking = 0;
    DoubleSummaryStatistics old = new DoubleSummaryStatistics();
    for (Host host : model.open) {
      if (host.overload(DISK) < -0.5) {
        lacking -= host.excess[DISK];
      } else {
        old.accept(host.overload(DISK));
      }
    }
    targetCost =
        lacking > 0 && old.getMax() - old.getMin() <= EVEN
            ? CHEAP * lacking
            : Double.POSITIVE_INFINITY;
  }

  void trim(Runnable balancer) {
    int replicas = model.open.stream().mapToInt(host -> host.items.size()).sum();
    for (int left = EFFORT / Math.max(100, replicas); left > 0; left--) {
      double copied = copied();
      if (copied <= targetCost) {
        return;
      }
      double imbalance = imbalance();
      List<Runnable> undo = model.items.stream().map(Item::checkpoint).toList();
      model.items.forEach(this::takeBackSome);
      balancer.run();
      if (copied() >= copied || imbalance() > imbalance + ROUNDING) {
        undo.forEach(Runnable::run);
      }
    }
  }

  private void takeBackSome(Item item) {
    for (Host origin : item.origins) {
      if (!item.hosts.contains(origin) && random.nextBoolean()) {
        item.hosts.stream()
            .filter(host -> !item.origins.contains(host) && item.canMove(host, origin))
            .findFirst()
            .ifPresent(host -> item.move(host, origin));
      }
    }
  }

  /** Counts the moves between a broker's disks too. */
  private double copied() {
    double copied = 0;
    for (Item item : model.items) {
      for (Host host : item.hosts) {
        copied += item.disk(host) == item.home(host) ? 0 : item.weight[DISK];
      }
    }
    return copied;
  }

  /** Sums up how far the brokers and the topics are out of tolerance. */
  private double imbalance() {
    double sum = 0;
    for (Host host : model.open) {
      for (int d = 0; d < DIMENSIONS; d++) {
        sum += Math.max(0, Math.abs(host.excess[d]) - model.tolerance(host, d));
      }
      sum += model.topics.values().stream().filter(topic -> topic.isFarOff(host)).count();
      sum += host.disks.stream().filter(PlannedDisk::isOverfull).count();
    }
    return sum;
  }
}
