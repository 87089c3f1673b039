package io.castellan.server.kafka.group;

import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a shard by group id, with a timer queue of their next deadlines. Owned by its
 * shard's lane.
 */
final class GroupRegistry {
  private static final int MAX_RETIRED_EPOCHS = 256;

  private final ClassicGroupFactory classicFactory;
  private final Map<GroupKind, ModernGroup.Factory> factories;
  private final Map<String, GroupAndCommittedOffsets> groups = new HashMap<>();
  private final GroupBudget budget;
  private final GroupMetricsListener metrics;

  /**
   * The last epochs of deleted groups, oldest first, by the hash of the id. A collision only raises
   * an epoch.
   */
  private final Map<Integer, Integer> retiredEpochs = new LinkedHashMap<>();

  /** The highest epoch evicted from {@link #retiredEpochs}, which any other id may have had. */
  private int evictedEpoch;

  /** A sorted set rather than a heap, so that a deleted group does not stay until its deadline. */
  private final NavigableSet<GroupAndCommittedOffsets> timers =
      new TreeSet<>(
          Comparator.<GroupAndCommittedOffsets>comparingLong(entry -> entry.timerDeadlineMs)
              .thenComparing(entry -> entry.group.id()));

  GroupRegistry(
      ClassicGroupFactory classicFactory,
      Map<GroupKind, ModernGroup.Factory> factories,
      GroupBudget budget,
      GroupMetricsListener metrics) {
    this.metrics = metrics;
    this.budget = budget;
    this.classicFactory = classicFactory;
    this.factories = factories;
  }

  ClassicGroupFactory classicFactory() {
    return classicFactory;
  }

  @Nullable GroupAndCommittedOffsets get(String groupId) {
    return groups.get(groupId);
  }

  /**
   * Returns the group with its committed offsets. If the group does not exist, creates an empty
   * classic group that can hold offsets.
   */
  GroupAndCommittedOffsets getOrCreate(String groupId, long nowMs) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry == null) {
      entry = new GroupAndCommittedOffsets(classicFactory.create(groupId, nowMs));
      groups.put(groupId, entry);
    }
    return entry;
  }

  void restore(PersistedClassicGroup stored, long nowMs, CoordinatorResult out) {
    ClassicGroup group = classicFactory.restore(stored, nowMs);
    budget.count(put(group));
    group.onLoaded(classicFactory.options().maxMembers(), nowMs, out);
  }

  /**
   * Registers a group. It replaces any group with the same id and inherits that group's offsets.
   */
  GroupAndCommittedOffsets put(Group group) {
    GroupAndCommittedOffsets entry = groups.get(group.id());
    if (entry == null) {
      entry = new GroupAndCommittedOffsets(group);
      groups.put(group.id(), entry);
    } else {
      entry.group = group;
    }
    return entry;
  }

  /** Returns whether the given group type (consumer, share or streams) is enabled. */
  boolean isEnabled(GroupKind kind) {
    return factories.containsKey(kind);
  }

  /** Creates a consumer, share or streams group without registering it. */
  ModernGroup<?, ?> create(String groupId, GroupKind kind) {
    ModernGroup.Factory factory = factories.get(kind);
    if (factory == null) {
      throw new IllegalArgumentException("Group type is not enabled: " + kind);
    }
    return factory.create(
        groupId,
        new ModernGroup.ShardHandle() {
          @Override
          public void rescheduleTimer() {
            GroupAndCommittedOffsets entry = groups.get(groupId);
            if (entry != null) {
              schedule(entry);
            }
          }

          @Override
          public void replaceWith(Group successor) {
            schedule(put(successor));
          }

          @Override
          public void onRebalance(GroupKind rebalanced) {
            metrics.onRebalanceCompleted(rebalanced);
          }

          @Override
          public void retireEpoch(int epoch) {
            int highest = Math.max(epoch, retiredEpoch());
            retiredEpochs.remove(groupId.hashCode());
            retiredEpochs.put(groupId.hashCode(), highest);
            if (retiredEpochs.size() > MAX_RETIRED_EPOCHS) {
              Iterator<Integer> oldest = retiredEpochs.values().iterator();
              evictedEpoch = Math.max(evictedEpoch, oldest.next());
              oldest.remove();
            }
          }

          @Override
          public int retiredEpoch() {
            return retiredEpochs.getOrDefault(groupId.hashCode(), evictedEpoch);
          }

          @Override
          public boolean admitsMembers(long bytes) {
            GroupAndCommittedOffsets entry = groups.get(groupId);
            if (entry == null) {
              return false;
            }
            if (entry.countedBytes > 0) {
              // Earlier operations of the same log write are not counted yet.
              budget.count(entry);
            }
            return budget.admitsMembers(entry, bytes);
          }
        });
  }

  /** Removes a group with its committed offsets, and returns whether it was in the registry. */
  boolean remove(GroupAndCommittedOffsets entry) {
    if (!groups.remove(entry.group.id(), entry)) {
      return false;
    }
    cancelTimer(entry);
    budget.release(entry);
    return true;
  }

  /**
   * Returns a copy of the list of all groups with their committed offsets, so that the caller can
   * remove groups while iterating.
   */
  List<GroupAndCommittedOffsets> all() {
    return List.copyOf(groups.values());
  }

  void clear() {
    groups.clear();
    timers.clear();
    budget.close();
  }

  /**
   * Schedules the group's timer and counts its size. Must be called after anything that may have
   * changed either.
   */
  void schedule(GroupAndCommittedOffsets entry) {
    schedule(entry, entry.group.wakeAtMs());
  }

  private void schedule(GroupAndCommittedOffsets entry, long wakeAtMs) {
    if (count(entry) && wakeAtMs < entry.timerDeadlineMs) {
      cancelTimer(entry);
      entry.timerDeadlineMs = wakeAtMs;
      timers.add(entry);
    }
  }

  private void cancelTimer(GroupAndCommittedOffsets entry) {
    if (entry.timerDeadlineMs != Long.MAX_VALUE) {
      timers.remove(entry);
      entry.timerDeadlineMs = Long.MAX_VALUE;
    }
  }

  /** Counts the group's size if it is still registered, and returns whether it is. */
  boolean count(GroupAndCommittedOffsets entry) {
    boolean registered = groups.get(entry.group.id()) == entry;
    if (registered) {
      budget.count(entry);
    }
    return registered;
  }

  GroupBudget budget() {
    return budget;
  }

  /** Returns the time at which {@link #onTime} must next be called. */
  long wakeAtMs() {
    return timers.isEmpty() ? Long.MAX_VALUE : timers.first().timerDeadlineMs;
  }

  void onTime(long nowMs, CoordinatorResult out) {
    while (!timers.isEmpty() && wakeAtMs() <= nowMs) {
      GroupAndCommittedOffsets entry = timers.first();
      cancelTimer(entry);
      entry.group.onTime(nowMs, out);
      // Schedule the group's next timer at least 1 ms ahead, so that a group with very short
      // client timeouts cannot monopolize the lane.
      schedule(entry, Math.max(entry.group.wakeAtMs(), nowMs + 1));
    }
  }
}
