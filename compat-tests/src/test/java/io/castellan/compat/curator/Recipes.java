package io.castellan.compat.curator;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * Runs one suite of Curator recipes with two clients under {@code /curator/NAME}, and prints one
 * line per passed check. The arguments are {@code CONNECT NAME}.
 */
public final class Recipes {
  static final long WAIT_SECONDS = 10;
  private static final int SESSION_MS = 15_000;

  private Recipes() {}

  /** A suite of related recipes, exercised with two clients. */
  interface Kind {
    void run(CuratorFramework one, CuratorFramework other, String root) throws Exception;
  }

  /** Exits with status 0 if all checks pass. */
  public static void main(String[] args) throws Exception {
    try (CuratorFramework one = client(args[0]);
        CuratorFramework other = client(args[0])) {
      kind(args[1]).run(one, other, "/curator/" + args[1]);
    }
    // Exit explicitly, because some recipes leave threads running.
    System.exit(0);
  }

  private static CuratorFramework client(String connect) throws InterruptedException {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(
            connect, SESSION_MS, SESSION_MS, new ExponentialBackoffRetry(100, 3));
    client.start();
    check("connected", client.blockUntilConnected((int) WAIT_SECONDS, TimeUnit.SECONDS));
    return client;
  }

  private static Kind kind(String name) {
    return switch (name) {
      case "elections" -> new Elections();
      case "locks" -> new Locks();
      case "barriers" -> new Barriers();
      case "counters" -> new Counters();
      case "caches" -> new Caches();
      case "queues" -> new Queues();
      case "nodes" -> new Nodes();
      case "discovery" -> new Discovery();
      default -> throw new IllegalArgumentException("Unknown recipe suite: " + name);
    };
  }

  static void check(String promise, boolean kept) {
    if (!kept) {
      throw new IllegalStateException("Check failed: " + promise);
    }
    System.out.println(promise);
  }

  /** Polls until the condition is true, or fails after the timeout. */
  static void await(String promise, Callable<Boolean> kept) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    while (!kept.call()) {
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException("Timed out waiting until " + promise);
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
    System.out.println(promise);
  }

  /** Returns the next item from the queue, or fails after the timeout. */
  static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T item = queue.poll(WAIT_SECONDS, TimeUnit.SECONDS);
    if (item == null) {
      throw new IllegalStateException("No item arrived within " + WAIT_SECONDS + " s");
    }
    return item;
  }
}
