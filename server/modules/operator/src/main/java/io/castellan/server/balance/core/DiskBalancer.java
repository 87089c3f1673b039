package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DISK;
import static java.util.Objects.requireNonNull;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Evens out how full one broker's disks are. It first redirects the replicas that are copied
 * anyway. As between brokers, only a disk that is out of tolerance starts a search, which then
 * brings it well inside.
 */
final class DiskBalancer {
  /** How far a disk's fill may be from the broker's, as a fraction of that, but at least NOISE. */
  private static final double TOLERANCE = 0.1;

  private static final double NOISE = 0.01;
  private static final double SETTLED = 0.4;

  /** The least relief for which one byte is worth copying. */
  private static final double MIN_RELIEF = 0.05;

  /** A future log's directory adds 40 characters to the partition's name, and may have 255. */
  private static final int MAX_NAME_LENGTH = 215;

  private final Host host;
  private final List<PlannedDisk> open;

  DiskBalancer(Host host) {
    this.host = host;
    open = host.disks.stream().filter(disk -> disk.disk.isOpen()).toList();
  }

  /** Returns whether a replica moved. With {@code keepsOrigins}, only new replicas may. */
  boolean balance(boolean keepsOrigins) {
    if (host.disks.size() < 2 || !host.hasSizes()) {
      return false;
    }
    boolean moved = false;
    for (boolean again = true; again; moved |= again) {
      again = even(true) || (!keepsOrigins && even(false));
    }
    return moved;
  }

  /**
   * Returns a disk that has less than half of its share of the broker's data, such as a new one.
   */
  Optional<PlannedDisk> underused() {
    return open.stream()
        .filter(disk ->
            host.hasSizes()
                && disk.roomBytes > 0
                && disk.fill() < meanFill() / 2
                && isUneven(disk, 1))
        .findFirst();
  }

  private boolean even(boolean onlyCopied) {
    boolean moved = false;
    for (PlannedDisk disk : host.disks) {
      for (double part = 1; isUneven(disk, part) && improve(disk, onlyCopied); part = SETTLED) {
        moved = true;
      }
    }
    return moved;
  }

  private double meanFill() {
    return open.stream().mapToLong(disk -> disk.bytes).sum()
        / open.stream().mapToDouble(PlannedDisk::capacity).sum();
  }

  private boolean isUneven(PlannedDisk disk, double part) {
    double mean = meanFill();
    return disk.isOverfull()
        || (disk.disk.isOpen()
            && Math.abs(disk.fill() - mean) > part * Math.max(NOISE, TOLERANCE * mean));
  }

  private boolean improve(PlannedDisk disk, boolean onlyCopied) {
    boolean gives = disk.isOverfull() || disk.fill() > meanFill();
    return open.stream()
        .sorted(Comparator.comparingDouble(other -> gives ? other.fill() : -other.fill()))
        .anyMatch(other -> gives ? move(disk, other, onlyCopied) : move(other, disk, onlyCopied));
  }

  /**
   * Each move lowers the sum of the disks' squared fills, weighted by capacity, so the search ends.
   */
  private boolean move(PlannedDisk source, PlannedDisk target, boolean onlyCopied) {
    double gap =
        2 * (source.fill() - target.fill()) / (1 / source.capacity() + 1 / target.capacity());
    Item best = null;
    double most = Double.NEGATIVE_INFINITY;
    for (Item item : host.items) {
      double bytes = (double) item.original.bytes();
      double relief = Math.min(bytes, gap - bytes);
      // A replica that the disk cannot spare is the last choice, and then the smaller the better.
      double score = item.mayLeave(host) ? relief : -bytes;
      if (relief > MIN_RELIEF * bytes
          && score > most
          && item.disk(host) == source
          && (item.weight[DISK] > 0 || bytes > NOISE * source.capacity())
          && item.fits(host, target)
          && (source != item.home(host) || (!onlyCopied && mayRelocate(item)))) {
        best = item;
        most = score;
      }
    }
    if (best != null) {
      best.relocate(host, target);
    }
    return best != null;
  }

  private boolean mayRelocate(Item item) {
    return !item.original.pinned()
        && !requireNonNull(item.original.locations().get(host.id)).isMoving()
        && item.id.toString().length() <= MAX_NAME_LENGTH;
  }
}
