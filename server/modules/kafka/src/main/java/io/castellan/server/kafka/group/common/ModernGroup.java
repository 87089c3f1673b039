package io.castellan.server.kafka.group.common;

import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group with server-side assignment: a consumer (KIP-848), share or streams group. Its whole
 * state is in {@link LogBackedGroupMetadataMap}s whose rows are log records, so loading and live
 * updates use the same code. A new group type implements this interface and provides a {@link
 * Factory} to the shard.
 */
public interface ModernGroup extends Group {

  /** Lets a group call back into the shard that holds it. */
  interface ShardHandle {
    /**
     * Reschedules the group's timer, because the group's next deadline may have moved earlier.
     * Request handlers need not call this, because the shard checks {@link Group#wakeAtMs} after
     * every request.
     */
    void rescheduleTimer();

    /** Replaces this group with a group of another type that has the same id. */
    void replaceWith(Group successor);

    /** Returns whether the heap has room for the members to hold this much more. */
    default boolean admitsMembers(long bytes) {
      return true;
    }
  }

  /** Creates groups of one type. */
  interface Factory {
    /** Creates an empty group. */
    ModernGroup create(String groupId, ShardHandle shardHandle);
  }

  /**
   * Applies a record during log replay. For each key, the latest value arrives last. Records with
   * different keys may arrive in any order, because compaction keeps only the latest of each key.
   *
   * @param keyVersion the record type
   * @param name the rest of the key after the group id, such as a member id; empty if there is none
   * @param value the value, including its leading version; null for a tombstone
   */
  void load(short keyVersion, String name, @Nullable ByteBuf value);

  /**
   * Marks this group as replacing a group of another type. The first log write of this group also
   * deletes the replaced group.
   *
   * @param tombstones the tombstones for the replaced group's records
   */
  void replace(List<CoordinatorRecord> tombstones);

  /**
   * Tries an online upgrade: takes over the members of a non-empty group of another type with the
   * same id.
   *
   * @return whether the upgrade started, in which case the other group is closed
   */
  default boolean upgradeFrom(Group previous, long nowMs, CoordinatorResult out) {
    return false;
  }

  /** Returns whether the group has any persistent state. */
  boolean hasRecords();

  /** Called once the log is loaded. Starts a full session timeout for every member. */
  void onLoaded(long nowMs, CoordinatorResult out);
}
