package io.castellan.compat.curator;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.cache.NodeCache;
import org.apache.curator.framework.recipes.cache.PathChildrenCache;
import org.apache.curator.framework.recipes.cache.TreeCache;
import org.apache.curator.framework.recipes.watch.PersistentWatcher;

/** Exercises Curator's cache recipes, which use both one-time and persistent watches. */
// Existing applications still use the three deprecated caches.
@SuppressWarnings("deprecation")
final class Caches implements Recipes.Kind {
  private static final byte[] DATA = {1};
  private static final byte[] CHANGED = {1, 2};

  @Override
  public void run(CuratorFramework one, CuratorFramework other, String root) throws Exception {
    one.create().creatingParentsIfNeeded().forPath(root, DATA);
    cache(one, other, root + "/cache");
    children(one, other, root + "/children");
    node(one, other, root + "/node");
    tree(one, other, root + "/tree");
    watcher(one, other, root + "/watcher");
  }

  private static void cache(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    CountDownLatch initialized = new CountDownLatch(1);
    try (CuratorCache cache = CuratorCache.build(one, path)) {
      cache
          .listenable()
          .addListener(
              CuratorCacheListener.builder()
                  .forCreates(node -> seen.add("created " + node.getPath()))
                  .forChanges((before, after) -> seen.add("changed " + after.getPath()))
                  .forDeletes(node -> seen.add("deleted " + node.getPath()))
                  .forInitialized(initialized::countDown)
                  .build());
      cache.start();
      initialized.await(Recipes.WAIT_SECONDS, TimeUnit.SECONDS);
      // Wait for each event before the next change, because the cache can miss a change that
      // happens while it is reading.
      other.create().forPath(path, DATA);
      tells(seen, "created " + path);
      other.create().forPath(path + "/a", DATA);
      tells(seen, "created " + path + "/a");
      other.setData().forPath(path + "/a", CHANGED);
      tells(seen, "changed " + path + "/a");
      other.delete().forPath(path + "/a");
      tells(seen, "deleted " + path + "/a");
    }
  }

  private static void tells(BlockingQueue<String> seen, String event) throws Exception {
    String told = Recipes.next(seen);
    Recipes.check("CuratorCache reports the expected event: " + told, told.equals(event));
  }

  private static void children(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    other.create().forPath(path, DATA);
    try (PathChildrenCache cache = new PathChildrenCache(one, path, true)) {
      cache.start(PathChildrenCache.StartMode.BUILD_INITIAL_CACHE);
      other.create().forPath(path + "/a", DATA);
      Recipes.await(
          "PathChildrenCache sees a new child", () -> cache.getCurrentData(path + "/a") != null);
      other.setData().forPath(path + "/a", CHANGED);
      Recipes.await(
          "PathChildrenCache sees a child's data change",
          () -> cache.getCurrentData(path + "/a").getData().length == 2);
      other.delete().forPath(path + "/a");
      Recipes.await(
          "PathChildrenCache sees a child's deletion", () -> cache.getCurrentData().isEmpty());
    }
  }

  private static void node(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    try (NodeCache cache = new NodeCache(one, path)) {
      cache.start(true);
      other.create().forPath(path, DATA);
      Recipes.await("NodeCache sees the znode's creation", () -> cache.getCurrentData() != null);
      other.delete().forPath(path);
      Recipes.await("NodeCache sees the znode's deletion", () -> cache.getCurrentData() == null);
    }
  }

  private static void tree(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    try (TreeCache cache = new TreeCache(one, path)) {
      cache.start();
      other.create().creatingParentsIfNeeded().forPath(path + "/a/b/c", DATA);
      Recipes.await(
          "TreeCache sees a new descendant", () -> cache.getCurrentData(path + "/a/b/c") != null);
      other.delete().deletingChildrenIfNeeded().forPath(path + "/a");
      Recipes.await(
          "TreeCache sees a subtree's deletion", () -> cache.getCurrentData(path + "/a") == null);
    }
  }

  private static void watcher(CuratorFramework one, CuratorFramework other, String path)
      throws Exception {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    try (PersistentWatcher watcher = new PersistentWatcher(one, path, true)) {
      CountDownLatch set = new CountDownLatch(1);
      watcher.getResetListenable().addListener(set::countDown);
      watcher.getListenable().addListener(event -> seen.add(event.getType() + event.getPath()));
      watcher.start();
      Recipes.check(
          "PersistentWatcher sets its watch", set.await(Recipes.WAIT_SECONDS, TimeUnit.SECONDS));
      other.create().forPath(path, DATA);
      other.create().forPath(path + "/deep", DATA);
      other.delete().forPath(path + "/deep");
      Recipes.check(
          "PersistentWatcher sees the znode's creation",
          Recipes.next(seen).equals("NodeCreated" + path));
      Recipes.check(
          "PersistentWatcher sees a child's creation",
          Recipes.next(seen).equals("NodeCreated" + path + "/deep"));
      Recipes.check(
          "PersistentWatcher sees a child's deletion",
          Recipes.next(seen).equals("NodeDeleted" + path + "/deep"));
    }
  }
}
