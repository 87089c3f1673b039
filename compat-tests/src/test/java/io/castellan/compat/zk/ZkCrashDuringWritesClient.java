package io.castellan.compat.zk;

import io.castellan.compat.client.ZooKeeperSessionOpener;
import io.castellan.compat.harness.TestServer;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Keeps 100 creates in flight while its server dies. */
final class ZkCrashDuringWritesClient {
  private static final int IN_FLIGHT = 100;

  private ZkCrashDuringWritesClient() {}

  /**
   * Returns the paths of the acknowledged creates. Kills the server after {@code killAfter} of
   * them, unless it exits first.
   */
  static Set<String> createUntilExit(TestServer process, int port, String root, int killAfter)
      throws Exception {
    ZooKeeper session = ZooKeeperSessionOpener.open("127.0.0.1:" + port);
    ProcessHandle server = ProcessHandle.of(process.pid()).orElseThrow();
    if (session.exists(root, false) == null) {
      session.create(root, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }

    Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    AtomicInteger count = new AtomicInteger();
    CountDownLatch lost = new CountDownLatch(1);
    Semaphore inFlight = new Semaphore(IN_FLIGHT);
    while (lost.getCount() > 0) {
      inFlight.acquire();
      session.create(
          root + "/n-",
          new byte[64],
          Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT_SEQUENTIAL,
          (code, path, context, name) -> {
            inFlight.release();
            if (code == Code.OK.intValue()) {
              acknowledged.add(name);
              if (count.incrementAndGet() == killAfter) {
                server.destroyForcibly();
              }
            } else {
              lost.countDown();
            }
          },
          null);
    }
    session.close();
    return Set.copyOf(acknowledged);
  }
}
