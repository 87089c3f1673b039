package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WatchdogTest {
  private final Watchdog watchdog = new Watchdog();
  private final CompletableFuture<Void> release = new CompletableFuture<>();
  private final Lane lane = new Lane("watched", 1, Clock.SYSTEM, (failed, cause) -> {});
  private final NettyTransport transport = NettyTransport.open("watched", 1);
  private final SlowWorker slow = new SlowWorker();

  /** Never gets to the watchdog's task. */
  private static final class SlowWorker implements Watchdog.Worker {
    long progress;

    @Override
    public void execute(Runnable task) {}

    @Override
    public String name() {
      return "watched";
    }

    @Override
    public long progress() {
      return progress;
    }

    @Override
    public boolean isWorking() {
      return true;
    }
  }

  @AfterEach
  void close() {
    release.complete(null);
    Watchdog.remove(slow);
    lane.close();
    transport.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBlockedThreadIsStalledAndThenStuckUntilItResumes(boolean isLane) {
    lane.markVital();
    lane.startOnDemand();
    block(isLane ? lane : transport.eventLoops());

    assertEquals(List.of(), after(Watchdog.STALLED_SECONDS));
    assertEquals(List.of("stalled"), after(1));
    assertEquals(List.of("stuck"), after(Watchdog.STUCK_SECONDS - Watchdog.STALLED_SECONDS));

    release.complete(null);
    Await.strictly(() -> after(1).isEmpty());
  }

  @Test
  void anOrdinaryLaneMayWaitForEver() {
    lane.start();
    block(lane);

    assertEquals(List.of(), after(2 * Watchdog.STUCK_WORKING_SECONDS));
  }

  @Test
  void closedWorkersAreForgotten() {
    lane.markVital();
    lane.start();
    block(lane);
    block(transport.eventLoops());
    assertEquals(List.of(), after(1));
    close();

    assertEquals(List.of(), after(2 * Watchdog.STUCK_SECONDS));
  }

  @Test
  void aLongTaskThatMakesProgressIsNoStall() {
    Watchdog.add(slow);
    for (; slow.progress < Watchdog.STUCK_WORKING_SECONDS; slow.progress++) {
      assertEquals(List.of(), after(Watchdog.STALLED_SECONDS));
    }
  }

  @Test
  void aWaitForADiskGetsMoreTimeAndSoDoThoseBehindIt() {
    Watchdog.add(slow);
    block(transport.eventLoops());

    assertEquals(List.of("stalled", "stalled"), after(Watchdog.STUCK_WORKING_SECONDS));
    assertEquals(List.of("stuck", "stuck"), after(1));
  }

  private void block(Executor worker) {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    worker.execute(() -> {
      thread.complete(Thread.currentThread());
      release.join();
    });
    Await.strictly(() -> thread.join().getState() == Thread.State.WAITING);
  }

  private List<String> after(int seconds) {
    for (int i = 1; i < seconds; i++) {
      watchdog.check();
    }
    return watchdog.check().stream()
        .filter(stall -> stall.thread().startsWith("watched"))
        .map(stall -> stall.isStuck() ? "stuck" : "stalled")
        .toList();
  }
}
