package io.castellan.compat.curator;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;

/** Exercises Curator's LeaderLatch and LeaderSelector recipes. */
final class CuratorLeaderElectionScenarios implements CuratorRecipeRunner.RecipeSuite {
  @Override
  public void run(CuratorFramework client1, CuratorFramework client2, String root)
      throws Exception {
    checkLeaderLatch(client1, client2, root + "/latch");
    checkLeaderSelector(client1, client2, root + "/selector");
  }

  private static void checkLeaderLatch(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    LeaderLatch first = new LeaderLatch(client1, path, "first");
    try (LeaderLatch second = new LeaderLatch(client2, path, "second")) {
      first.start();
      CuratorRecipeRunner.check(
          "the first latch acquires leadership",
          first.await(CuratorRecipeRunner.WAIT_SECONDS, TimeUnit.SECONDS));
      second.start();
      CuratorRecipeRunner.await(
          "both latches are participants", () -> second.getParticipants().size() == 2);
      CuratorRecipeRunner.check(
          "the second latch is not the leader", !second.await(200, TimeUnit.MILLISECONDS));
      CuratorRecipeRunner.check(
          "the second latch sees the first as leader", second.getLeader().getId().equals("first"));
      first.close(LeaderLatch.CloseMode.NOTIFY_LEADER);
      CuratorRecipeRunner.check(
          "the second latch acquires leadership after the first closes",
          second.await(CuratorRecipeRunner.WAIT_SECONDS, TimeUnit.SECONDS));
    }
  }

  private static void checkLeaderSelector(
      CuratorFramework client1, CuratorFramework client2, String path) throws Exception {
    Set<String> pastLeaders = ConcurrentHashMap.newKeySet();
    OverlapDetectingListener listener = new OverlapDetectingListener(pastLeaders);
    try (LeaderSelector first = new LeaderSelector(client1, path, listener);
        LeaderSelector second = new LeaderSelector(client2, path, listener)) {
      first.setId("first");
      second.setId("second");
      first.autoRequeue();
      second.autoRequeue();
      first.start();
      second.start();
      CuratorRecipeRunner.await("both selectors have been leader", () -> pastLeaders.size() == 2);
    }
    CuratorRecipeRunner.check("the selectors never lead at the same time", !listener.overlapped);
  }

  /**
   * A Curator leader selector listener that holds leadership for 20 ms and records whether two
   * clients were ever leader at the same time.
   */
  private static final class OverlapDetectingListener extends LeaderSelectorListenerAdapter {
    private final Set<String> pastLeaders;
    private volatile int leaders;
    volatile boolean overlapped;

    OverlapDetectingListener(Set<String> pastLeaders) {
      this.pastLeaders = pastLeaders;
    }

    @Override
    public void takeLeadership(CuratorFramework client) throws InterruptedException {
      addLeaders(1);
      pastLeaders.add(Long.toString(System.identityHashCode(client)));
      TimeUnit.MILLISECONDS.sleep(20);
      addLeaders(-1);
    }

    private synchronized void addLeaders(int delta) {
      leaders += delta;
      overlapped |= leaders > 1;
    }
  }
}
