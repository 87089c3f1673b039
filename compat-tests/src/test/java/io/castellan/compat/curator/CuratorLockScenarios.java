package io.castellan.compat.curator;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMultiLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;

/** Exercises Curator's mutex, read-write lock and semaphore recipes. */
final class CuratorLockScenarios implements CuratorRecipeRunner.RecipeSuite {
  private static final int ROUNDS = 10;
  private int counter;

  @Override
  public void run(CuratorFramework client1, CuratorFramework client2, String root)
      throws Exception {
    checkMutualExclusion(
        "mutex",
        new InterProcessMutex(client1, root + "/mutex"),
        new InterProcessMutex(client2, root + "/mutex"));
    checkMutualExclusion(
        "semaphore mutex",
        new InterProcessSemaphoreMutex(client1, root + "/semaphore-mutex"),
        new InterProcessSemaphoreMutex(client2, root + "/semaphore-mutex"));
    checkMutualExclusion(
        "multi lock",
        new InterProcessMultiLock(client1, List.of(root + "/m1", root + "/m2")),
        new InterProcessMultiLock(client2, List.of(root + "/m2", root + "/m3")));
    checkReadWriteLock(client1, client2, root + "/rw");
    checkSemaphore(client1, client2, root + "/leases");
    checkContention(client1, client2, root + "/contended");
  }

  private static boolean acquire(InterProcessLock lock) throws Exception {
    return lock.acquire(CuratorRecipeRunner.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private static boolean blocks(InterProcessLock lock) throws Exception {
    return !lock.acquire(200, TimeUnit.MILLISECONDS);
  }

  private static void checkMutualExclusion(
      String name, InterProcessLock recipe1, InterProcessLock recipe2) throws Exception {
    CuratorRecipeRunner.check(name + " is acquired by the first client", acquire(recipe1));
    CuratorRecipeRunner.check(name + " cannot be acquired while it is held", blocks(recipe2));
    recipe1.release();
    CuratorRecipeRunner.check(
        name + " is acquired by the second client after release", acquire(recipe2));
    recipe2.release();
  }

  private static void checkReadWriteLock(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    InterProcessReadWriteLock recipe1 = new InterProcessReadWriteLock(client1, path);
    InterProcessReadWriteLock recipe2 = new InterProcessReadWriteLock(client2, path);
    CuratorRecipeRunner.check(
        "the first client acquires the read lock", acquire(recipe1.readLock()));
    CuratorRecipeRunner.check(
        "the second client shares the read lock", acquire(recipe2.readLock()));
    recipe1.readLock().release();
    CuratorRecipeRunner.check("a read lock blocks writers", blocks(recipe1.writeLock()));
    recipe2.readLock().release();
    CuratorRecipeRunner.check(
        "the write lock is acquired once readers release", acquire(recipe1.writeLock()));
    CuratorRecipeRunner.check("a write lock blocks other readers", blocks(recipe2.readLock()));
    CuratorRecipeRunner.check(
        "the write lock holder can also acquire the read lock", acquire(recipe1.readLock()));
    recipe1.readLock().release();
    recipe1.writeLock().release();
  }

  private static void checkSemaphore(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    InterProcessSemaphoreV2 recipe1 = new InterProcessSemaphoreV2(client1, path, 2);
    InterProcessSemaphoreV2 recipe2 = new InterProcessSemaphoreV2(client2, path, 2);
    Lease first = recipe1.acquire();
    Lease second = recipe2.acquire();
    CuratorRecipeRunner.check(
        "a semaphore with two leases denies a third",
        recipe1.acquire(200, TimeUnit.MILLISECONDS) == null);
    recipe1.returnLease(first);
    CuratorRecipeRunner.check(
        "a returned lease can be acquired again", recipe1.acquire(5, TimeUnit.SECONDS) != null);
    recipe2.returnLease(second);
  }

  /**
   * Increments an unsynchronized counter from several threads. The total is correct only if the
   * lock is exclusive.
   */
  private void checkContention(CuratorFramework client1, CuratorFramework client2, String path)
      throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      List<Callable<Boolean>> tasks =
          List.of(
              () -> incrementUnderLock(new InterProcessMutex(client1, path)),
              () -> incrementUnderLock(new InterProcessMutex(client2, path)),
              () -> incrementUnderLock(new InterProcessMutex(client1, path)),
              () -> incrementUnderLock(new InterProcessMutex(client2, path)));
      for (var result : threads.invokeAll(tasks)) {
        result.get(60, TimeUnit.SECONDS);
      }
      CuratorRecipeRunner.check(
          "no increment under the mutex is lost", counter == tasks.size() * ROUNDS);
    } finally {
      threads.shutdownNow();
    }
  }

  // The distributed lock makes the counter increment atomic.
  private boolean incrementUnderLock(InterProcessMutex lock) throws Exception {
    for (int i = 0; i < ROUNDS; i++) {
      lock.acquire();
      try {
        int seen = counter;
        Thread.onSpinWait();
        counter = seen + 1;
      } finally {
        lock.release();
      }
    }
    return true;
  }
}
