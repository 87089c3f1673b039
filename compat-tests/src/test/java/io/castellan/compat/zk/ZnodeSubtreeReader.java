package io.castellan.compat.zk;

import io.castellan.compat.client.ZooKeeperSessionOpener;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;

/**
 * Reads the data, ACL and stat of every znode of a subtree.
 *
 * <p>Requests are pipelined, because each znode needs three.
 */
final class ZnodeSubtreeReader {
  private final ZooKeeper session;
  private final Map<String, Znode> znodes = new ConcurrentSkipListMap<>();
  private final AtomicReference<Code> failure = new AtomicReference<>(Code.OK);

  private final AtomicInteger outstanding = new AtomicInteger();
  private final CountDownLatch done = new CountDownLatch(1);

  private ZnodeSubtreeReader(ZooKeeper session) {
    this.session = session;
  }

  /** Returns a line for each znode, in path order. */
  static String dump(int port, String root) throws Exception {
    ZooKeeper session = ZooKeeperSessionOpener.open("127.0.0.1:" + port);
    ZnodeSubtreeReader listing = new ZnodeSubtreeReader(session);
    listing.fetch(root);
    listing.done.await();
    session.close();
    if (listing.failure.get() != Code.OK) {
      throw KeeperException.create(listing.failure.get());
    }
    StringBuilder lines = new StringBuilder();
    listing.znodes.forEach((path, znode) -> lines.append(path).append(znode).append('\n'));
    return lines.toString();
  }

  /** Returns the paths of a znode's children. */
  static List<String> children(int port, String parent) throws Exception {
    ZooKeeper session = ZooKeeperSessionOpener.open("127.0.0.1:" + port);
    try {
      return session.getChildren(parent, false).stream().map(name -> parent + "/" + name).toList();
    } finally {
      session.close();
    }
  }

  private void fetch(String path) {
    Znode znode = new Znode();
    znodes.put(path, znode);
    outstanding.addAndGet(3);
    session.getData(
        path,
        false,
        (code, p, context, data, stat) -> {
          if (succeeded(code)) {
            znode.data = data == null ? "null" : data.length + "/" + Arrays.hashCode(data);
            znode.stat = text(stat);
          }
          onResponse();
        },
        null);
    session.getACL(
        path,
        null,
        (code, p, context, acl, stat) -> {
          if (succeeded(code)) {
            znode.acl = text(acl);
          }
          onResponse();
        },
        null);
    session.getChildren(
        path,
        false,
        (code, p, context, children) -> {
          if (succeeded(code)) {
            children.forEach(child -> fetch(path.equals("/") ? "/" + child : path + "/" + child));
          }
          onResponse();
        },
        null);
  }

  /**
   * Decrements the count of outstanding requests and signals completion at zero. A znode's children
   * are requested before its own response is counted, so the count cannot reach zero early.
   */
  private void onResponse() {
    if (outstanding.decrementAndGet() == 0) {
      done.countDown();
    }
  }

  private boolean succeeded(int code) {
    if (code != 0) {
      failure.compareAndSet(Code.OK, Code.get(code));
    }
    return code == 0;
  }

  private static String text(Stat stat) {
    return List.of(
            stat.getCzxid(),
            stat.getMzxid(),
            stat.getCtime(),
            stat.getMtime(),
            stat.getVersion(),
            stat.getCversion(),
            stat.getAversion(),
            stat.getEphemeralOwner(),
            stat.getDataLength(),
            stat.getNumChildren(),
            stat.getPzxid())
        .toString();
  }

  private static String text(List<ACL> acl) {
    return acl.stream()
        .map(a -> a.getId().getScheme() + ":" + a.getId().getId() + ":" + a.getPerms())
        .sorted()
        .collect(Collectors.joining(","));
  }

  /**
   * The data, ACL and stat that were read for one znode. The ZooKeeper client's event thread writes
   * them, and they are read only after the last response has arrived.
   */
  private static final class Znode {
    private String data = "";
    private String acl = "";
    private String stat = "";

    @Override
    public String toString() {
      return " data=" + data + " acl=" + acl + " stat=" + stat;
    }
  }
}
