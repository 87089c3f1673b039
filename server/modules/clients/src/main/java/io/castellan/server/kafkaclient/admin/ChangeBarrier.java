package io.castellan.server.kafkaclient.admin;

import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lane.Clock;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Waits until every broker shows a change. The controller acknowledges a change before the brokers
 * have it, and the user's next request may go to any of them.
 *
 * <p>A barrier serves one thread's series of changes, and does not ask a late or silent broker
 * again. An interrupt ends the wait, and stays set.
 */
public final class ChangeBarrier {
  private static final long POLL_MS = 50;

  private final ClusterClient cluster;
  private final long timeoutMs;
  private final Consumer<String> onLate;
  private final Set<Integer> skipped = new HashSet<>();

  /** {@code onLate} receives a message for each broker that shows the old state at the timeout. */
  public ChangeBarrier(ClusterClient cluster, long timeoutMs, Consumer<String> onLate) {
    this.cluster = cluster;
    this.timeoutMs = timeoutMs;
    this.onLate = onLate;
  }

  /** Repeats a call on each live broker until its result shows the change. */
  public <T> void await(KafkaCall<?, T> call, Predicate<T> shows) {
    Map<Integer, KafkaCall<?, T>> calls = new TreeMap<>();
    try {
      cluster.liveBrokers().forEach(id -> calls.put(id, call));
    } catch (ClusterException unreachable) {
      return; // The change has succeeded all the same.
    }
    await(calls, shows);
  }

  /** Describes a config on each broker that knows it, until it shows the change. */
  public void await(ConfigTarget target, Predicate<DescribedConfig> shows) {
    KafkaCall<?, DescribedConfig> call = ConfigCalls.describe(target, null);
    if (target.isOfOneBroker()) {
      await(Map.of(Integer.valueOf(target.name()), call), shows);
    } else {
      await(call, shows);
    }
  }

  /** Repeats each broker's own call until its result shows the change. */
  public <T> void await(Map<Integer, KafkaCall<?, T>> calls, Predicate<T> shows) {
    Map<Integer, KafkaCall<?, T>> behind = new TreeMap<>(calls);
    behind.keySet().removeAll(skipped);
    long deadlineMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
    try {
      poll(behind, shows);
      // The last poll starts after the deadline, because a silent broker delays the others'
      // results.
      for (boolean last = false; !last && !behind.isEmpty(); ) {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
        last = Clock.SYSTEM.monotonicMs() >= deadlineMs;
        poll(behind, shows);
      }
      for (int id : behind.keySet()) {
        skipped.add(id);
        onLate.accept("The change was made, but broker " + id + " does not show it yet.");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Removes the brokers that show the change, and the silent ones, which show no one anything. */
  private <T> void poll(Map<Integer, KafkaCall<?, T>> behind, Predicate<T> shows)
      throws InterruptedException {
    Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
    try {
      behind.forEach((id, call) -> pending.put(id, cluster.sendAsync(id, call, false)));
    } catch (ClusterException unreachable) {
      behind.clear();
    }
    long deadlineMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
    for (var each : pending.entrySet()) {
      try {
        long leftMs = deadlineMs - Clock.SYSTEM.monotonicMs();
        if (shows.test(each.getValue().get(leftMs, TimeUnit.MILLISECONDS))) {
          behind.remove(each.getKey());
        }
      } catch (ExecutionException | TimeoutException silent) {
        skipped.add(each.getKey());
        behind.remove(each.getKey());
      }
    }
  }
}
