package io.castellan.compat.curator;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.transaction.CuratorTransactionResult;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.framework.recipes.nodes.PersistentTtlNode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Exercises Curator's group membership, persistent node and transaction recipes, and recovery from
 * session expiry.
 */
final class Nodes implements Recipes.Kind {
  private static final byte[] DATA = {1};

  @Override
  public void run(CuratorFramework one, CuratorFramework other, String root) throws Exception {
    members(one, other, root + "/group");
    kept(one, other, root + "/kept");
    timeToLive(one, root + "/ttl");
    transactions(one, root + "/transactions");
    expired(one, other, root + "/expired");
  }

  private static void members(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    try (GroupMember mine = new GroupMember(one, path, "mine", DATA)) {
      mine.start();
      try (GroupMember yours = new GroupMember(other, path, "yours", DATA)) {
        yours.start();
        Recipes.await("both clients are group members", () -> mine.getCurrentMembers().size() == 2);
      }
      Recipes.await(
          "a closed member leaves the group",
          () -> mine.getCurrentMembers().keySet().equals(Set.of("mine")));
    }
  }

  private static void kept(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    try (PersistentNode node = new PersistentNode(one, CreateMode.EPHEMERAL, false, path, DATA)) {
      node.start();
      Recipes.check(
          "PersistentNode creates its znode", node.waitForInitialCreate(10, TimeUnit.SECONDS));
      other.delete().forPath(path);
      Recipes.await(
          "PersistentNode recreates its deleted znode",
          () -> other.checkExists().forPath(path) != null);
    }
    Recipes.await(
        "closing PersistentNode deletes its znode",
        () -> other.checkExists().forPath(path) == null);
  }

  private static void timeToLive(CuratorFramework one, String path) throws Exception {
    try (PersistentTtlNode node = new PersistentTtlNode(one, path, 60_000, DATA)) {
      node.start();
      Recipes.check(
          "PersistentTtlNode creates its znode", node.waitForInitialCreate(10, TimeUnit.SECONDS));
    }
  }

  private static void transactions(CuratorFramework one, String path) throws Exception {
    one.createContainers(path);
    List<CuratorTransactionResult> done =
        one.transaction()
            .forOperations(
                one.transactionOp().create().forPath(path + "/a", DATA),
                one.transactionOp().create().forPath(path + "/b", DATA),
                one.transactionOp().setData().withVersion(0).forPath(path + "/a", DATA),
                one.transactionOp().delete().forPath(path + "/b"));
    Recipes.check(
        "a transaction applies all of its operations",
        done.size() == 4 && one.checkExists().forPath(path + "/b") == null);
    try {
      one.transaction()
          .forOperations(
              one.transactionOp().delete().forPath(path + "/a"),
              one.transactionOp().check().withVersion(9).forPath(path));
      throw new IllegalStateException("Transaction with a wrong version check did not fail");
    } catch (KeeperException.BadVersionException expected) {
      Recipes.check(
          "a failed transaction applies no operation",
          one.checkExists().forPath(path + "/a") != null);
    }
  }

  /** Ends a session by connecting with its id and password and then closing it. */
  private static void kill(ZooKeeper victim, CuratorFramework client) throws Exception {
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper thief =
        new ZooKeeper(
            client.getZookeeperClient().getCurrentConnectionString(),
            victim.getSessionTimeout(),
            event -> connected.countDown(),
            victim.getSessionId(),
            victim.getSessionPasswd());
    Recipes.check(
        "a second client connects with the same session", connected.await(10, TimeUnit.SECONDS));
    thief.close();
  }

  private static void expired(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    try (PersistentNode node = new PersistentNode(one, CreateMode.EPHEMERAL, false, path, DATA)) {
      node.start();
      Recipes.check(
          "PersistentNode creates its znode before the session is killed",
          node.waitForInitialCreate(10, TimeUnit.SECONDS));
      long before = other.checkExists().forPath(path).getEphemeralOwner();
      kill(one.getZookeeperClient().getZooKeeper(), one);
      Recipes.await(
          "PersistentNode recreates its znode with a new session",
          () -> {
            var stat = other.checkExists().forPath(path);
            return stat != null && stat.getEphemeralOwner() != before;
          });
    }
  }
}
