package io.castellan.server.zk.zab;

import io.castellan.server.simulation.SimulatedDisk;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of a simulated server. The simulated disk stores only a numeric key for each
 * snapshot, and the simulated ensemble keeps the snapshot's contents in memory under that key.
 */
final class SimulatedSnapshotStore {
  private static final String FILE = "bases";

  private final SimulatedEnsemble cluster;
  private final SimulatedDisk<LoggedTxn> disk;

  SimulatedSnapshotStore(SimulatedEnsemble cluster, SimulatedDisk<LoggedTxn> disk) {
    this.cluster = cluster;
    this.disk = disk;
    disk.writeAndFsync(FILE, "");
  }

  private List<Long> keys() {
    String text = Objects.requireNonNull(disk.read(FILE));
    return text.isEmpty()
        ? List.of()
        : List.of(text.split(",")).stream().map(Long::valueOf).toList();
  }

  private ZkSnapshotContents image(long key) {
    return cluster.images.get((int) key);
  }

  /**
   * Loads the newest snapshot and replays the later transactions from the log.
   *
   * @param tree an empty tree
   */
  ZnodeTree recover(ZnodeTree tree, Consumer<LoggedTxn> onReplayed) {
    ZkSnapshotContents last = last();
    if (last != null) {
      tree.load(last);
    }
    long from = tree.lastZxid();
    for (LoggedTxn txn : disk.log()) {
      if (txn.zxid() > from) {
        tree.apply(txn);
        onReplayed.accept(txn);
      }
    }
    return tree;
  }

  private @Nullable ZkSnapshotContents last() {
    List<Long> keys = keys();
    return keys.isEmpty() ? null : image(keys.get(keys.size() - 1));
  }

  long oldestZxid() {
    return keys().isEmpty() ? 0 : image(keys().get(0)).zxid();
  }

  void add(ZkSnapshotContents image) {
    long key = cluster.storeImage(image);
    String before = Objects.requireNonNull(disk.read(FILE));
    disk.writeAndFsync(FILE, before.isEmpty() ? "" + key : before + "," + key);
  }

  /** Replaces all of this simulated server's snapshots with the given snapshot. */
  void replaceAll(ZkSnapshotContents image, boolean skipFsync) {
    String key = Long.toString(cluster.storeImage(image));
    if (skipFsync) {
      disk.write(FILE, key);
    } else {
      disk.writeAndFsync(FILE, key);
    }
  }

  void deleteAfter(long zxid) {
    List<String> kept =
        keys().stream().filter(key -> image(key).zxid() <= zxid).map(String::valueOf).toList();
    disk.writeAndFsync(FILE, String.join(",", kept));
  }
}
