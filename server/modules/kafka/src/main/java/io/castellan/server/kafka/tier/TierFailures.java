package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The failures that have not been followed by a success, for the log and the console. Thread-safe.
 */
final class TierFailures {
  private static final Logger log = LoggerFactory.getLogger(TierFailures.class);

  /** An outage fails every partition at once, so each action logs one failure in this time. */
  private static final long LOG_INTERVAL_MS = 10_000;

  /** How long a failed read counts, since nothing may repeat it. */
  private static final long READ_TTL_MS = 60_000;

  /** What failed, in words that follow "Cannot". */
  enum Action {
    UPLOAD("upload a segment of"),
    CLEAN_UP("clean up the remote segments of"),
    SWEEP("check the objects of"),
    RESUME("continue after the remote segments of"),
    READ("read the remote segments of");

    final String text;

    Action(String text) {
      this.text = text;
    }
  }

  private record Key(Action action, RemotePartition partition) {}

  private record Problem(String text, long timeMs) {}

  private final Map<Key, Problem> current = new ConcurrentHashMap<>();
  private final Clock clock;
  private final Map<Action, Long> nextLogMs = new EnumMap<>(Action.class);

  TierFailures(Clock clock) {
    this.clock = clock;
  }

  synchronized void onFailure(Action action, RemotePartition partition, Throwable cause) {
    long nowMs = clock.monotonicMs();
    boolean isExpected = cause instanceof IOException || cause instanceof StorageException;
    String text =
        "Cannot "
            + action.text
            + " "
            + partition.topicPartition()
            + ": "
            + (isExpected ? cause.getMessage() : cause);
    current.put(new Key(action, partition), new Problem(text, nowMs));
    if (nowMs >= nextLogMs.getOrDefault(action, Long.MIN_VALUE)) {
      nextLogMs.put(action, nowMs + LOG_INTERVAL_MS);
      log.warn("{} failures={}", text, current.size(), isExpected ? null : cause);
    }
  }

  void onSuccess(Action action, RemotePartition partition) {
    current.remove(new Key(action, partition));
  }

  void forget(RemotePartition partition) {
    for (Action action : Action.values()) {
      onSuccess(action, partition);
    }
  }

  /** Returns the latest failure, or null. */
  @Nullable String latest() {
    long nowMs = clock.monotonicMs();
    current
        .entrySet()
        .removeIf(entry ->
            entry.getKey().action == Action.READ && nowMs - entry.getValue().timeMs > READ_TTL_MS);
    return current.values().stream()
        .max(Comparator.comparingLong(Problem::timeMs))
        .map(Problem::text)
        .orElse(null);
  }
}
