package io.castellan.server.ops.client;

import io.castellan.server.failure.OperationException;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.data.Stat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Deletes a znode with its descendants. The subtree is listed first, so nothing is deleted if it is
 * too large or partly unreadable. A subtree that fits in one multi is deleted atomically.
 */
public final class ZnodeSubtreeDeleter {
  /** The most znodes that one recursive delete removes. */
  public static final int MAX_ZNODES = 10_000;

  private static final int MAX_PATH_CHARS = 4 << 20;
  private static final int MAX_BATCH_ZNODES = 1_000;

  /**
   * The maximum total number of characters in the znode paths of one multi request. It keeps the
   * request below the default {@code jute.maxbuffer}, even if each character takes three bytes.
   */
  private static final int MAX_BATCH_CHARS = 250_000;

  private ZnodeSubtreeDeleter() {}

  /**
   * Deletes a subtree and returns the number of znodes in it.
   *
   * @param version the version that the top znode must have, or -1 for any
   */
  public static int run(ZooKeeperClient zooKeeper, String path, int version) {
    List<String> paths = parentsFirst(zooKeeper, path);
    int deleted = 0;
    while (deleted < paths.size()) {
      List<ZkMultiOperation> batch = new ArrayList<>();
      batch.add(new ZkMultiOperation.CheckVersion(path, version));
      int end = deleted;
      for (int chars = 0;
          end < paths.size() && end - deleted < MAX_BATCH_ZNODES && chars < MAX_BATCH_CHARS;
          end++) {
        String next = paths.get(paths.size() - 1 - end);
        batch.add(new ZkMultiOperation.DeleteNode(next, -1));
        chars += next.length();
      }
      try {
        zooKeeper.multi(batch, "delete " + path + " and its descendants");
      } catch (OperationException e) {
        String progress =
            " " + NumberAndTimeFormatter.count(deleted, "znode") + " had been deleted before that.";
        throw deleted == 0 ? e : e.withMessage(e.getMessage() + progress);
      }
      deleted = end;
    }
    return deleted;
  }

  private static List<String> parentsFirst(ZooKeeperClient zooKeeper, String root) {
    if (zooKeeper.stat(root) == null) {
      throw OperationException.notFound("There is no znode " + root + ".");
    }
    List<String> paths = new ArrayList<>(List.of(root));
    long chars = 0;
    for (int levelStart = 0; levelStart < paths.size(); ) {
      List<String> level = List.copyOf(paths.subList(levelStart, paths.size()));
      levelStart = paths.size();
      Map<String, Stat> stats = zooKeeper.stats(level);
      if (paths.size() + stats.values().stream().mapToLong(Stat::numChildren).sum() > MAX_ZNODES) {
        throw tooLarge(root);
      }
      List<String> parents = new ArrayList<>();
      for (String path : level) {
        // The bulk stat lookup omits both missing and unreadable znodes. To tell them apart, read
        // an omitted znode on its own: that returns null if it is missing and throws if it is
        // unreadable.
        Stat stat = stats.containsKey(path) ? stats.get(path) : zooKeeper.stat(path);
        if (stat == null) {
          paths.remove(path);
          levelStart--;
        } else if (stat.numChildren() > 0) {
          parents.add(path);
        }
      }
      for (Map.Entry<String, List<String>> parent : zooKeeper.children(parents).entrySet()) {
        for (String name : parent.getValue()) {
          String child = ZnodePaths.child(parent.getKey(), name);
          chars += child.length();
          paths.add(child);
          if (paths.size() > MAX_ZNODES || chars > MAX_PATH_CHARS) {
            throw tooLarge(root);
          }
        }
      }
    }
    return paths;
  }

  private static OperationException tooLarge(String root) {
    return OperationException.conflict(
        "Nothing was deleted, because "
            + root
            + " has too many descendants. Castellan deletes at most "
            + NumberAndTimeFormatter.count(MAX_ZNODES, "znode")
            + " at once. Delete smaller subtrees, or use deleteall in zkCli.sh.");
  }
}
