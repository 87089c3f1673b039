package io.castellan.server.copy;

import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.CopyFence;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** What one run of a command works with: its output, and the connections that it must close. */
public record CopyContext(CopyReport report, NettyTransport transport, Invocation call) {
  public static final String EXIT_CODES =
      "Exit codes: 0 success, 1 refused, failed or incomplete, 2 invalid arguments.";

  private static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan-copy", 5_000, 30_000, 128 << 20);
  private static final int MAX_EVENT_LOOPS = 4;
  private static final RetryBackoff BACKOFF = new RetryBackoff(100, 1_000);

  /** A command, with picocli's annotations. */
  public interface Action extends CommandAction {
    /** Returns whether it has done all that was asked. */
    boolean run(CopyContext context) throws IOException, InterruptedException;

    @Override
    default int run(Invocation call) throws IOException, InterruptedException {
      int loops = Math.min(MAX_EVENT_LOOPS, Runtime.getRuntime().availableProcessors());
      NettyTransport transport = call.resources().add(NettyTransport.open("copy", loops));
      return run(new CopyContext(new CopyReport(call.terminal().out()), transport, call)) ? 0 : 1;
    }
  }

  public Closer resources() {
    return call.resources();
  }

  /**
   * Names a cluster with its role, such as {@code Source}, and returns an unconnected client for
   * it.
   */
  public ClusterClient connect(String role, ClusterTarget cluster) throws IOException {
    call.terminal().notice(role + ": " + cluster); // Scripts read the standard output.
    return open(cluster, CLIENT);
  }

  /** Returns an unconnected client that obeys the {@link CopyFence}. */
  public ClusterClient connectFenced(ClusterTarget cluster) throws IOException {
    return open(
        cluster,
        new BrokerClientConfig(CopyFence.CLIENT_ID, CLIENT.timeouts(), CLIENT.maxResponseBytes()));
  }

  private ClusterClient open(ClusterTarget cluster, BrokerClientConfig config) throws IOException {
    return resources()
        .add(
            ClusterClient.open(
                transport,
                cluster.servers(),
                cluster.security(),
                config.with(cluster.properties())));
  }

  /**
   * Repeats an attempt until it finds no problem or the time is up, and returns the last problems.
   */
  public static List<String> retry(long patienceMs, Supplier<List<String>> attempt)
      throws InterruptedException {
    try {
      return retryUntil(patienceMs, attempt, List::isEmpty);
    } catch (ClusterException e) {
      return List.of(e.getMessage());
    }
  }

  /** Repeats an attempt until its result is good or the time is up, and ends as the last did. */
  public static <T> T retryUntil(long patienceMs, Supplier<T> attempt, Predicate<T> isGood)
      throws InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + patienceMs;
    for (int failures = 1; ; failures++) {
      try {
        T result = attempt.get();
        if (isGood.test(result) || Clock.SYSTEM.monotonicMs() >= deadlineMs) {
          return result;
        }
      } catch (ClusterException e) {
        if (Clock.SYSTEM.monotonicMs() >= deadlineMs) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(failures));
    }
  }
}
