package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends a share group's pending initializations and deletions to the share coordinators, with
 * retries. Each is sent only after it is committed to the group's log, so a new group coordinator
 * can resume it. Owned by its group.
 */
final class StateTalk {
  private static final int RETRY_MS = 1000;

  private final ShareGroup group;
  private final GroupStates coordinators;

  /** The callbacks that wait for all share partition state to be deleted. */
  private final List<Effects.Committed> releases = new ArrayList<>();

  /** The earliest time at which pending requests are sent again. */
  private long againAtMs;

  /**
   * The state epoch of the pending initialization; 0 if there is none. Retries reuse it. Otherwise
   * a delayed request would count as a new initialization and reset the progress made since.
   */
  private int beginningEpoch;

  /** Whether the last deletion did not succeed for all partitions. */
  private boolean endFailed;

  StateTalk(ShareGroup group, GroupStates coordinators) {
    this.group = group;
    this.coordinators = coordinators;
  }

  private BegunTopics states() {
    return group.tables.states.get();
  }

  /** Returns the time at which {@link #tell} must next be called. */
  long wakeAtMs() {
    return states().isSettled() ? Long.MAX_VALUE : againAtMs;
  }

  /** Sends the pending initialize and delete requests, if they are due. */
  void tell(long nowMs, Effects answers) {
    BegunTopics states = states();
    if (states.isSettled() || nowMs < againAtMs) {
      return;
    }
    againAtMs = nowMs + RETRY_MS;
    if (!states.beginning().isEmpty()) {
      Map<TopicIdPartition, Long> offsets = new HashMap<>();
      for (TopicIdPartition partition : BegunTopics.partitions(states.beginning())) {
        // Partitions added to an initialized topic start at offset 0.
        offsets.put(partition, states.begun().containsKey(partition.topicId()) ? 0L : -1L);
      }
      if (beginningEpoch == 0) {
        beginningEpoch = group.tables.epoch.get().epoch();
      }
      int stateEpoch = beginningEpoch;
      answers.answer(all -> coordinators.begin(group.id(), stateEpoch, all), offsets);
    }
    if (!states.ending().isEmpty()) {
      endFailed = false;
      answers.answer(
          all -> coordinators.end(group.id(), all), BegunTopics.partitions(states.ending()));
    }
  }

  /**
   * Handles an initialization result and returns whether the state partition metadata must change.
   */
  boolean onBegun(Set<TopicIdPartition> partitions) {
    BegunTopics after = states().begunWith(partitions);
    if (after.beginning().isEmpty()) {
      beginningEpoch = 0;
    }
    return isNews(after);
  }

  /** Handles a deletion result and returns whether the state partition metadata must change. */
  boolean onEnded(Set<TopicIdPartition> partitions) {
    endFailed = !partitions.containsAll(BegunTopics.partitions(states().ending()));
    return isNews(states().endedWith(partitions));
  }

  private boolean isNews(BegunTopics after) {
    if (after.equals(states())) {
      return false; // retried after the backoff
    }
    againAtMs = 0;
    return true;
  }

  /**
   * Registers a callback to run once the group has no share partition state; see {@link #settle}.
   */
  void onReleased(Effects.Committed then) {
    releases.add(then);
  }

  /**
   * Completes the waiting group deletions whose outcome is known. Must be called with no write in
   * flight.
   */
  void settle(long nowMs, Effects out) {
    if (releases.isEmpty()) {
      return;
    }
    BegunTopics states = states();
    if (!group.isEmpty()) {
      release(ErrorCode.NON_EMPTY_GROUP, nowMs, out);
    } else if (states.isNothing()) {
      release(ErrorCode.NONE, nowMs, out);
    } else if (states.ending().isEmpty() || endFailed) {
      release(ErrorCode.COORDINATOR_NOT_AVAILABLE, nowMs, out);
    }
  }

  /** Completes all waiting group deletions with the given result. */
  void release(ErrorCode outcome, long nowMs, Effects out) {
    List<Effects.Committed> all = List.copyOf(releases);
    releases.clear();
    all.forEach(then -> then.onCommitted(outcome, nowMs, out));
  }
}
