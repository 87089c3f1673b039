package io.castellan.server.balance.core;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A number of bytes for each disk. */
final class DiskUsage {
  private record Key(int broker, String path) {}

  private final Map<Key, Long> bytes = new HashMap<>();

  DiskUsage() {}

  /** Starts with the size of the logs once the moves in progress are complete. */
  DiskUsage(ClusterLoad cluster) {
    cluster
        .brokers()
        .forEach((id, broker) -> broker.disks().forEach(disk -> add(id, disk, disk.otherBytes())));
    for (ClusterLoad.Partition partition : cluster.partitions().values()) {
      partition.replicas().forEach(id -> add(id, cluster.diskOf(partition, id), partition.bytes()));
    }
  }

  void add(int broker, @Nullable Disk disk, long more) {
    if (disk != null) {
      bytes.merge(new Key(broker, disk.paths().get(0)), more, Long::sum);
    }
  }

  long bytes(int broker, Disk disk) {
    return bytes.getOrDefault(new Key(broker, disk.paths().get(0)), 0L);
  }
}
