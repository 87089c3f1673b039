package io.castellan.server.balance.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The size of the logs on a disk, before and after a plan. */
public record DiskChange(int broker, Disk disk, long bytesBefore, long bytesAfter) {
  /** A smaller change of a disk's room for logs does not alter a plan. */
  private static final double NOTICEABLE = 0.01;

  /** Returns one for each disk of each live broker. */
  public static List<DiskChange> of(ClusterLoad cluster, Collection<Move> moves) {
    DiskUsage before = new DiskUsage(cluster);
    DiskUsage after = new DiskUsage(cluster.after(moves));
    List<DiskChange> changes = new ArrayList<>();
    for (ClusterLoad.Broker broker : cluster.brokers().values()) {
      for (Disk disk : broker.disks()) {
        changes.add(
            new DiskChange(
                broker.id(),
                disk,
                before.bytes(broker.id(), disk),
                after.bytes(broker.id(), disk)));
      }
    }
    return changes;
  }

  /**
   * Returns whether the replicas that have left seem to take up space still. A broker deletes their
   * files after a delay, and until then a plan would take them for foreign ones.
   */
  public boolean awaitsDeletion(ClusterLoad now, long movedBytes, double maxUse) {
    ClusterLoad.Broker live = now.brokers().get(broker);
    Disk current = live == null ? null : live.disk(disk.paths().get(0));
    return current != null
        && !disk.isOnlyVolume()
        && Math.min(movedBytes, current.foreignBytes() - disk.foreignBytes())
            > NOTICEABLE * disk.budgetBytes(maxUse);
  }
}
