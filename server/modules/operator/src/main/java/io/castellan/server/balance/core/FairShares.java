package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DISK;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Divides the load among brokers in proportion to their room for logs, so that all disks would
 * reach the limit at the same time.
 */
final class FairShares {
  /** No share exceeds this fraction of the limit, so that the limit is out of tolerance. */
  private static final double BELOW_LIMIT = 0.93;

  /** Capacities within this ratio count as equal, or every stray file would alter the plan. */
  private static final double ALIKE = 1.03;

  private FairShares() {}

  /** Sets each host's share, in units of the mean. */
  static void divide(List<Host> hosts, List<Item> items, double meanBytes) {
    weighByCapacity(hosts, meanBytes);
    if (hosts.stream().anyMatch(host -> host.share != hosts.get(0).share)) {
      fitToRacks(hosts, items, meanBytes);
    } else {
      hosts.forEach(host -> host.share = 1);
    }
    // What one cannot hold goes to the others.
    List<Host> tightestFirst = new ArrayList<>(hosts);
    tightestFirst.sort(Comparator.comparingDouble(host -> mostBytes(host) / host.share));
    double left = hosts.size();
    double weights = weight(hosts);
    for (Host host : tightestFirst) {
      double fair = left * host.share / Math.max(weights, host.share);
      weights -= host.share;
      host.share = Math.max(1 / meanBytes, Math.min(fair, mostBytes(host) / meanBytes));
      left -= host.share;
      double fill = host.share * meanBytes / sum(host, PlannedDisk::capacity);
      host.disks.forEach(disk -> disk.dueBytes = fill * disk.capacity());
    }
  }

  private static double mostBytes(Host host) {
    return sum(
        host,
        disk ->
            Math.min(
                BELOW_LIMIT * disk.capacity(),
                disk.disk.isOpen() ? Double.MAX_VALUE : (double) disk.bytes));
  }

  /**
   * A broker that reports no sizes, or shares its volume with all others, counts as an average one.
   */
  private static void weighByCapacity(List<Host> hosts, double meanBytes) {
    List<Host> known =
        hosts.stream()
            .filter(host ->
                host.hasSizes() && host.broker.disks().stream().noneMatch(Disk::isOnlyVolume))
            .toList();
    double mean =
        known.stream().mapToDouble(host -> sum(host, PlannedDisk::capacity)).average().orElse(1);
    hosts.forEach(host -> host.share = mean);
    for (Host host : known) {
      // A cordoned disk counts only as far as it is used.
      host.share =
          sum(
              host,
              disk ->
                  disk.disk.isOpen()
                      ? disk.capacity()
                      : Math.min(disk.capacity(), disk.bytes * mean / meanBytes));
    }
    double size = 0;
    for (Host host :
        hosts.stream().sorted(Comparator.comparingDouble(each -> each.share)).toList()) {
      size = host.share > ALIKE * size ? host.share : size;
      host.share = size;
    }
  }

  /** Whatever its size, a rack holds what the spread of each partition over the racks gives it. */
  private static void fitToRacks(List<Host> hosts, List<Item> items, double meanBytes) {
    Collection<List<Host>> racks =
        hosts.stream().collect(Collectors.groupingBy(host -> host.rack)).values();
    double least =
        hosts.stream().mapToLong(host -> host.broker.otherBytes()).sum() / meanBytes / racks.size();
    double most = least;
    for (Item item : items) {
      int spare = item.openReplicas() - racks.size();
      least += spare >= 0 ? item.weight[DISK] : 0;
      most += item.weight[DISK] * Math.max(1, spare + 1);
    }
    // Bisects for the load per byte of capacity at which the racks hold everything.
    double low = Double.MIN_NORMAL;
    double high = hosts.size();
    for (int i = 0; i < Long.SIZE; i++) {
      double middle = Math.sqrt(low) * Math.sqrt(high);
      double held = 0;
      for (List<Host> rack : racks) {
        held += Math.max(least, Math.min(most, middle * weight(rack)));
      }
      if (held < hosts.size()) {
        low = middle;
      } else {
        high = middle;
      }
    }
    for (List<Host> rack : racks) {
      double scale = Math.max(least, Math.min(most, high * weight(rack))) / weight(rack);
      rack.forEach(host -> host.share *= scale);
    }
  }

  private static double weight(List<Host> hosts) {
    return hosts.stream().mapToDouble(host -> host.share).sum();
  }

  private static double sum(Host host, ToDoubleFunction<PlannedDisk> value) {
    return host.disks.stream().mapToDouble(value).sum();
  }
}
