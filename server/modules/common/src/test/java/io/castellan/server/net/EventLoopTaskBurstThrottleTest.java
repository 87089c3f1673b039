package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventLoopTaskBurstThrottleTest {
  private static final int TASKS = 10_000;

  @Test
  void otherEventLoopTasksWaitForOneBatchOfABurst() throws Exception {
    try (NettyTransport transport = NettyTransport.open("paced", 1)) {
      EventLoop loop = transport.eventLoops().next();
      EventLoopTaskBurstThrottle executor = new EventLoopTaskBurstThrottle(loop);
      List<Integer> ran = new ArrayList<>(); // Accessed only on the event loop.
      CompletableFuture<Integer> ranBefore = new CompletableFuture<>();
      CompletableFuture<List<Integer>> all = new CompletableFuture<>();
      loop.execute(() -> {
        for (int i = 0; i < TASKS; i++) {
          int number = i;
          executor.execute(() -> ran.add(number));
        }
        executor.execute(() -> all.complete(ran));
        executor.flush();
        loop.execute(() -> ranBefore.complete(ran.size()));
      });
      assertEquals(EventLoopTaskBurstThrottle.BATCH, ranBefore.get(10, TimeUnit.SECONDS));
      List<Integer> order = all.get(10, TimeUnit.SECONDS);
      assertEquals(TASKS, order.size());
      for (int i = 0; i < TASKS; i++) {
        assertEquals(i, order.get(i));
      }
    }
  }

  @Test
  void runsTaskSubmittedJustAsPreviousTaskFinishes() throws Exception {
    try (NettyTransport transport = NettyTransport.open("paced", 1)) {
      EventLoopTaskBurstThrottle executor =
          new EventLoopTaskBurstThrottle(transport.eventLoops().next());
      for (int i = 0; i < TASKS; i++) {
        CompletableFuture<Boolean> ran = new CompletableFuture<>();
        executor.execute(() -> ran.complete(true));
        executor.flush();
        assertTrue(ran.get(10, TimeUnit.SECONDS));
      }
    }
  }
}
