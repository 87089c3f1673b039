package io.castellan.compat.curator;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;

/** Exercises Curator's barrier and double barrier recipes. */
final class CuratorBarrierScenarios implements CuratorRecipeRunner.RecipeSuite {
  @Override
  public void run(CuratorFramework client1, CuratorFramework client2, String root)
      throws Exception {
    DistributedBarrier recipe1 = new DistributedBarrier(client1, root + "/single");
    DistributedBarrier recipe2 = new DistributedBarrier(client2, root + "/single");
    recipe1.setBarrier();
    CuratorRecipeRunner.check(
        "a set barrier blocks waiters", !recipe2.waitOnBarrier(200, TimeUnit.MILLISECONDS));
    CompletableFuture<Boolean> passed = run(() -> recipe2.waitOnBarrier(10, TimeUnit.SECONDS));
    recipe1.removeBarrier();
    CuratorRecipeRunner.check(
        "removing the barrier releases waiters", passed.get(10, TimeUnit.SECONDS));

    DistributedDoubleBarrier first = new DistributedDoubleBarrier(client1, root + "/double", 2);
    DistributedDoubleBarrier second = new DistributedDoubleBarrier(client2, root + "/double", 2);
    CompletableFuture<Boolean> entered = run(() -> first.enter(10, TimeUnit.SECONDS));
    CuratorRecipeRunner.check(
        "both clients enter the double barrier",
        second.enter(10, TimeUnit.SECONDS) && entered.get());
    CompletableFuture<Boolean> left = run(() -> first.leave(10, TimeUnit.SECONDS));
    CuratorRecipeRunner.check(
        "both clients leave the double barrier", second.leave(10, TimeUnit.SECONDS) && left.get());
  }

  /** A boolean operation that may throw a checked exception. */
  private interface ThrowingBooleanSupplier {
    boolean run() throws Exception;
  }

  private static CompletableFuture<Boolean> run(ThrowingBooleanSupplier step) {
    return CompletableFuture.supplyAsync(() -> {
      try {
        return step.run();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    });
  }
}
