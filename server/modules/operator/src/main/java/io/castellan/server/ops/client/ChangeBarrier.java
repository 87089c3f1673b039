package io.castellan.server.ops.client;

import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.OperationException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Waits until every broker shows a change. The controller acknowledges a change before the brokers
 * have it, and the user's next request may go to any of them.
 *
 * @param onLate receives a message for each broker that still shows the old state at the timeout
 */
public record ChangeBarrier(long timeoutMs, Consumer<String> onLate) {
  /** For a user who would rather see the old state than wait. */
  public static final ChangeBarrier BRIEF = new ChangeBarrier(2_000, late -> {});

  private static final long POLL_MS = 20;

  /** Repeats a call on each live broker until its result shows the change. */
  public <T> void await(KafkaClusterClient kafka, KafkaCall<?, T> call, Predicate<T> shows) {
    Map<Integer, KafkaCall<?, T>> calls = new TreeMap<>();
    try {
      kafka.metadata(List.of()).brokers().forEach(broker -> calls.put(broker.nodeId(), call));
    } catch (OperationException unreachable) {
      return; // The change has succeeded all the same.
    }
    await(kafka, calls, shows);
  }

  /** Repeats each broker's own call until its result shows the change. */
  public <T> void await(
      KafkaClusterClient kafka, Map<Integer, KafkaCall<?, T>> calls, Predicate<T> shows) {
    try {
      for (var call : calls.entrySet()) {
        if (staysBehind(() -> kafka.sendAsync(call.getKey(), call.getValue()), shows)) {
          onLate.accept(
              "The change was made, but broker " + call.getKey() + " does not show it yet.");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private <T> boolean staysBehind(Supplier<CompletableFuture<T>> ask, Predicate<T> shows)
      throws InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
    try {
      while (!shows.test(ask.get().get(timeoutMs, TimeUnit.MILLISECONDS))) {
        if (Clock.SYSTEM.monotonicMs() >= deadlineMs) {
          return true;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      }
    } catch (ExecutionException | TimeoutException | OperationException down) {
      // A broker that does not respond shows no one the old state.
    }
    return false;
  }
}
