package io.castellan.compat.soak;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * Writes a numbered sequence of multi operations to ZooKeeper, in a series of sessions. Write n
 * changes the root znode's version from n to n + 1, creates child n and deletes an old child. A
 * lost or repeated write therefore makes the next one fail.
 */
final class ZooKeeperWorkload extends SoakClientWorkload {
  private static final String ROOT = "/soak";
  private static final int CHILDREN = 100;
  private static final int WRITES_PER_SESSION = 200;
  private static final int SESSION_TIMEOUT_MS = 20_000;
  private static final byte[] DATA = new byte[200];

  private final ZKClientConfig config;
  private int version;

  /** Whether the current write was sent before without a response, and so may have been applied. */
  private boolean outcomeUnknown;

  ZooKeeperWorkload(SoakCluster cluster) {
    super("zookeeper-writer");
    config = cluster.zooKeeperClientConfig();
  }

  @Override
  @SuppressWarnings("try") // ZooKeeper.close() declares InterruptedException.
  void run() throws IOException, InterruptedException, KeeperException {
    String ensemble = String.join(",", SoakCluster.zooKeeperAddresses());
    while (!isDone()) {
      try (ZooKeeper session = connect(ensemble)) {
        for (int i = 0; i < WRITES_PER_SESSION && !isDone(); i++) {
          write(session);
          TimeUnit.MILLISECONDS.sleep(250);
        }
      } catch (KeeperException.SessionExpiredException e) {
        outcomeUnknown = true;
      }
    }
    for (String server : SoakCluster.zooKeeperAddresses()) {
      // Retry after a lost connection. Wrong znode contents cause an AssertionError, which is not
      // retried.
      await(
          "to read from " + server,
          () -> {
            try (ZooKeeper session = connect(server)) {
              verifyTree(session, server);
              return true;
            }
          });
    }
  }

  private boolean isDone() {
    return isStopping() && !outcomeUnknown;
  }

  private ZooKeeper connect(String servers) throws IOException {
    return new ZooKeeper(servers, SESSION_TIMEOUT_MS, event -> {}, config);
  }

  private void write(ZooKeeper session) throws InterruptedException, KeeperException {
    List<Op> operations = new ArrayList<>();
    if (version == 0) {
      operations.add(Op.create(ROOT, DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
    }
    operations.add(Op.setData(ROOT, DATA, version));
    operations.add(
        Op.create(ROOT + "/" + version, DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
    if (version >= CHILDREN) {
      operations.add(Op.delete(ROOT + "/" + (version - CHILDREN), 0));
    }
    try {
      session.multi(operations);
    } catch (KeeperException.ConnectionLossException e) {
      outcomeUnknown = true;
      return;
    } catch (KeeperException.BadVersionException | KeeperException.NodeExistsException e) {
      // If the previous attempt got no response, this error means that the attempt was applied. If
      // the znode version is wrong for any other reason, the next write will fail too.
      if (!outcomeUnknown) {
        throw new AssertionError(
            "A write was lost or repeated: the version of " + ROOT + " is not " + version, e);
      }
    }
    outcomeUnknown = false;
    version++;
    countCompleted();
  }

  private void verifyTree(ZooKeeper session, String server)
      throws InterruptedException, KeeperException {
    // The server handles a session's requests in order, so the read waits for the sync.
    session.sync(ROOT, (code, path, context) -> {}, null);
    Set<String> children = Set.copyOf(session.getChildren(ROOT, false));
    Set<String> expected =
        IntStream.range(Math.max(0, version - CHILDREN), version)
            .mapToObj(Integer::toString)
            .collect(Collectors.toSet());
    if (!children.equals(expected)) {
      throw new AssertionError(
          "After "
              + version
              + " writes, "
              + ROOT
              + " on "
              + server
              + " has the children "
              + children);
    }
  }
}
