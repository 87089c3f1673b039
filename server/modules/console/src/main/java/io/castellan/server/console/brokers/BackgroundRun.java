package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalanceGoal;
import io.castellan.server.balance.BalancePlan;
import io.castellan.server.balance.BalanceRun;
import io.castellan.server.balance.RunProgress;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.lane.BoundedWorkerPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a plan in batches, with the credentials of the user who started it, also after that user's
 * session has ended. It has a thread only meanwhile. Thread-safe.
 */
public final class BackgroundRun implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BackgroundRun.class);

  /** A new run waits here until the one that it has fenced notices. */
  private final BoundedWorkerPool thread = new BoundedWorkerPool("console-balance", 1, 4);

  private volatile @Nullable Status status;

  private static final class Status implements BalanceRun.Listener {
    volatile String text = "Starting.";
    volatile boolean running = true;

    @Override
    public void onProgress(RunProgress progress) {
      text = progress.toString();
    }

    @Override
    public void onNotice(String sentence) {
      text = sentence;
    }
  }

  void start(ClusterClient user, BalancePlan plan, long bytesPerSecond) {
    ClusterClient client = user.copy();
    Status next = new Status();
    try {
      BalanceRun run =
          new BalanceRun(
              client, plan, bytesPerSecond, 1000L * BalanceRun.DEFAULT_PATIENCE_SECONDS, next);
      if (!thread.tryExecute(() -> finish(client, run, plan.goal(), next))) {
        throw OperationException.unavailable(
            "Earlier runs have not ended yet. Execute the plan again.");
      }
      status = next;
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  private static void finish(
      ClusterClient client, BalanceRun run, BalanceGoal goal, Status status) {
    try (client) {
      status.text = String.join(" ", run.finish());
    } catch (PlanException | ClusterException e) {
      status.text = "The " + goal + " has stopped. " + e.getMessage();
      log.info("The console's {} has stopped. {}", goal, e.getMessage());
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    } finally {
      status.running = false;
    }
  }

  /** Returns the progress or the outcome of this console's last run, or null. */
  @Nullable String status() {
    Status last = status;
    return last == null ? null : last.text;
  }

  boolean isRunning() {
    Status last = status;
    return last != null && last.running;
  }

  @Override
  public void close() {
    thread.close();
  }
}
