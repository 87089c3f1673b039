package io.castellan.compat.curator;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicInteger;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.framework.recipes.shared.SharedCountListener;
import org.apache.curator.framework.recipes.shared.SharedCountReader;
import org.apache.curator.framework.recipes.shared.SharedValue;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;

/** Exercises Curator's shared count, shared value and distributed atomic number recipes. */
final class CuratorCounterScenarios implements CuratorRecipeRunner.RecipeSuite {
  private static final int ADDITIONS = 25;

  @Override
  public void run(CuratorFramework client1, CuratorFramework client2, String root)
      throws Exception {
    checkSharedCount(client1, client2, root + "/count");
    checkSharedValue(client1, client2, root + "/value");
    checkAtomicNumbers(client1, client2, root + "/atomic");
  }

  private static void checkSharedCount(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    BlockingQueue<Integer> seen = new LinkedBlockingQueue<>();
    try (SharedCount recipe1 = new SharedCount(client1, path, 7);
        SharedCount recipe2 = new SharedCount(client2, path, 7)) {
      recipe1.start();
      recipe2.addListener(new RecordingCountListener(seen));
      recipe2.start();
      CuratorRecipeRunner.check("SharedCount starts at its seed value", recipe2.getCount() == 7);
      recipe1.setCount(8);
      CuratorRecipeRunner.check(
          "SharedCount notifies its listener", CuratorRecipeRunner.next(seen) == 8);
      CuratorRecipeRunner.await(
          "the second client sees the new count", () -> recipe2.getCount() == 8);
      CuratorRecipeRunner.check(
          "trySetCount succeeds with the current version",
          recipe2.trySetCount(recipe2.getVersionedValue(), 9));
      CuratorRecipeRunner.await(
          "the first client sees the result of trySetCount", () -> recipe1.getCount() == 9);
    }
  }

  private static void checkSharedValue(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    try (SharedValue recipe1 = new SharedValue(client1, path, new byte[] {1});
        SharedValue recipe2 = new SharedValue(client2, path, new byte[] {1})) {
      recipe1.start();
      recipe2.start();
      var old = recipe2.getVersionedValue();
      recipe1.setValue("new".getBytes(StandardCharsets.UTF_8));
      CuratorRecipeRunner.await(
          "the second client sees the new SharedValue", () -> recipe2.getValue().length == 3);
      CuratorRecipeRunner.check(
          "trySetValue fails with a stale version", !recipe2.trySetValue(old, new byte[] {2}));
    }
  }

  private static void checkAtomicNumbers(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    RetryNTimes retries = new RetryNTimes(100, 1);
    DistributedAtomicLong recipe1 = new DistributedAtomicLong(client1, path, retries);
    DistributedAtomicLong recipe2 = new DistributedAtomicLong(client2, path, retries);
    Thread adding =
        new Thread(() -> {
          for (int i = 0; i < ADDITIONS; i++) {
            add(recipe1);
          }
        });
    adding.start();
    for (int i = 0; i < ADDITIONS; i++) {
      add(recipe2);
    }
    adding.join();
    CuratorRecipeRunner.check(
        "no concurrent increment is lost", recipe1.get().postValue() == 2 * ADDITIONS);
    DistributedAtomicInteger atomicInteger =
        new DistributedAtomicInteger(client1, path + "-int", retries);
    CuratorRecipeRunner.check(
        "DistributedAtomicInteger is initialized only once",
        atomicInteger.initialize(3) && !atomicInteger.initialize(4));
    CuratorRecipeRunner.check(
        "compareAndSet succeeds with the current value",
        atomicInteger.compareAndSet(3, 5).succeeded());
  }

  private static void add(DistributedAtomicLong number) {
    try {
      if (!number.increment().succeeded()) {
        throw new IllegalStateException("Increment failed after all retries");
      }
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private record RecordingCountListener(BlockingQueue<Integer> seen)
      implements SharedCountListener {
    @Override
    public void countHasChanged(SharedCountReader count, int value) {
      seen.add(value);
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {}
  }
}
