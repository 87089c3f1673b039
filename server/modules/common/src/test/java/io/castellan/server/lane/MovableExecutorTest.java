package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that tasks keep their order when their executor is transferred between lanes. */
class MovableExecutorTest {
  @Test
  void queuedTasksRunInOrderOnNewLaneAfterTransfer() throws Exception {
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    CompletableFuture<List<String>> finished = new CompletableFuture<>();
    try (LaneGroup lanes =
        new LaneGroup(
            "lane", 2, 100, Clock.SYSTEM, (lane, e) -> finished.completeExceptionally(e))) {
      MovableExecutor executor = MovableExecutor.startingOn(lanes.forHash(0));
      List<String> ran = new ArrayList<>();
      Runnable first = () -> ran.add("first on " + Thread.currentThread().getName());
      executor.execute(() -> executor.transferTo(lanes.forHash(1), first));
      lanes.forHash(0).execute(unblocked::join);
      executor.execute(() -> ran.add("second on " + Thread.currentThread().getName()));
      executor.execute(() -> finished.complete(ran));
      lanes.start();
      try {
        assertEquals(
            List.of("first on lane-1", "second on lane-1"), finished.get(20, TimeUnit.SECONDS));
      } finally {
        unblocked.complete(null);
      }
    }
  }
}
