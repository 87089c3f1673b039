package io.castellan.server.kafka.group.base;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A group of any type, as seen by its shard: offset commit validation, offset retention and timers.
 * Member requests are specific to each group type. Owned by its shard's lane.
 */
public interface Group {

  /** Determines when the retention period of a committed offset starts. */
  interface Retention {
    /** Returns the start of the retention period, or -1 while the topic is in use. */
    long sinceMs(String topic, long commitTimeMs);
  }

  /** Returns the group id. */
  String id();

  /** Returns the group type. */
  GroupKind kind();

  /**
   * Returns the protocol type: "consumer" for consumers, or empty for a group that only stores
   * offsets.
   */
  String protocolType();

  /** Returns the group state as reported to clients, such as "Stable". */
  String stateText();

  /** Returns whether the group has no members. */
  boolean isEmpty();

  /** Returns whether a client is in the process of becoming a member. */
  boolean expectsMembers();

  /** Returns the topics that the members subscribe to, or null if they cannot be determined. */
  @Nullable Set<String> subscribedTopics();

  /** Returns the retention rule for the group's offsets. */
  Retention retention();

  /**
   * Validates an offset commit. In a classic group, a valid non-transactional commit also renews
   * the member's session.
   */
  CommitCheck checkCommit(Committer by, long nowMs);

  /** Validates the member id and epoch of an offset fetch. */
  ErrorCode checkFetch(@Nullable String memberId, int memberEpoch);

  /**
   * Releases any state that other components hold for this group, before the group is deleted.
   *
   * @param then receives {@code NONE} once all state is released, or the error that prevents
   *     deletion
   */
  default void release(Effects.Committed then, long nowMs, Effects out) {
    then.onCommitted(ErrorCode.NONE, nowMs, out);
  }

  /** Called when topics are deleted. The shard deletes their committed offsets separately. */
  default void onTopicsGone(Set<Uuid> topics, long nowMs, Effects out) {}

  /** Returns the tombstones that delete the group from the log; empty if it was never written. */
  List<CoordinatorRecord> tombstones();

  /**
   * Returns the time at which {@link #onTime} must next be called, no later than the earliest
   * deadline.
   */
  long wakeAtMs();

  /** Processes the deadlines that have passed. */
  void onTime(long nowMs, Effects out);

  /**
   * Fails all waiting requests with the error, because the group was deleted or has moved to
   * another coordinator.
   */
  void abandon(ErrorCode error, long nowMs, Effects out);
}
