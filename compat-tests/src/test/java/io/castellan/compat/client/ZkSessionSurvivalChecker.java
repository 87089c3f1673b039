package io.castellan.compat.client;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * A test client that checks whether its ZooKeeper session survives a failure. It creates the
 * ephemeral znode {@code /mine}, sets a watch on {@code /watched}, and creates {@code /ready} to
 * signal the test. When the watch fires, the client prints {@code kept} if its session id is
 * unchanged and it still owns {@code /mine}. Argument: {@code CONNECT}.
 */
public final class ZkSessionSurvivalChecker {
  private static final int TIMEOUT_SECONDS = 60;

  private ZkSessionSurvivalChecker() {}

  /** Fails if the watch does not fire within a minute. */
  public static void main(String[] args) throws Exception {
    ZooKeeper session = ZooKeeperSessionOpener.open(args[0]);
    long id = session.getSessionId();
    CountDownLatch changed = new CountDownLatch(1);
    session.create("/mine", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    session.create("/watched", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    session.getData(
        "/watched",
        event -> {
          if (event.getType() == EventType.NodeDataChanged) {
            changed.countDown();
          }
        },
        null);
    // The test kills the leader as soon as one server has this znode, so the response may be lost.
    session.create(
        "/ready",
        new byte[0],
        Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT,
        (code, path, context, name) -> {},
        null);
    if (!changed.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("The watch on /watched did not fire");
    }
    boolean same =
        session.exists("/mine", false).getEphemeralOwner() == id && session.getSessionId() == id;
    System.out.println(same ? "kept" : "lost");
    session.close();
  }
}
