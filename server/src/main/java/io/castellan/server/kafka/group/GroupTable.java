package io.castellan.server.kafka.group;

import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.group.classic.GroupSnapshot;
import io.castellan.server.kafka.shard.Effects;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a shard by group id, with a timer queue of their next deadlines. Owned by its
 * shard's lane.
 */
final class GroupTable {
  private final ClassicGroups classics;
  private final Map<GroupKind, ModernGroup.Factory> factories;
  private final Map<String, GroupEntry> groups = new HashMap<>();
  private final PriorityQueue<Alarm> alarms = new PriorityQueue<>();

  private record Alarm(long timeMs, GroupEntry entry) implements Comparable<Alarm> {
    @Override
    public int compareTo(Alarm other) {
      return Long.compare(timeMs, other.timeMs);
    }
  }

  GroupTable(ClassicGroups classics, Map<GroupKind, ModernGroup.Factory> factories) {
    this.classics = classics;
    this.factories = factories;
  }

  ClassicGroups classics() {
    return classics;
  }

  @Nullable GroupEntry get(String groupId) {
    return groups.get(groupId);
  }

  /**
   * Returns the group's entry, creating an empty classic group to hold offsets if there is none.
   */
  GroupEntry getOrCreate(String groupId, long nowMs) {
    GroupEntry entry = groups.get(groupId);
    if (entry == null) {
      entry = new GroupEntry(classics.create(groupId, nowMs));
      groups.put(groupId, entry);
    }
    return entry;
  }

  void restore(GroupSnapshot stored, long nowMs, Effects out) {
    ClassicGroup group = classics.restore(stored, nowMs);
    put(group);
    group.onLoaded(classics.settings().maxMembers(), nowMs, out);
  }

  /**
   * Registers a group. It replaces any group with the same id and inherits that group's offsets.
   */
  GroupEntry put(Group group) {
    GroupEntry entry = groups.get(group.id());
    if (entry == null) {
      entry = new GroupEntry(group);
      groups.put(group.id(), entry);
    } else {
      entry.group = group;
    }
    return entry;
  }

  /** Returns whether a group type other than classic is enabled. */
  boolean serves(GroupKind kind) {
    return factories.containsKey(kind);
  }

  /** Creates a consumer, share or streams group without registering it. */
  ModernGroup make(String groupId, GroupKind kind) {
    ModernGroup.Factory factory = factories.get(kind);
    if (factory == null) {
      throw new IllegalArgumentException("Group type is not enabled: " + kind);
    }
    return factory.create(
        groupId,
        new ModernGroup.Seat() {
          @Override
          public void rearm() {
            GroupEntry entry = groups.get(groupId);
            if (entry != null) {
              arm(entry);
            }
          }

          @Override
          public void leaveTo(Group successor) {
            arm(put(successor));
          }
        });
  }

  /** Removes the entry and returns whether it was registered. */
  boolean remove(GroupEntry entry) {
    return groups.remove(entry.group.id(), entry);
  }

  /** Returns a copy of all entries, so that the caller can remove groups while iterating. */
  List<GroupEntry> all() {
    return List.copyOf(groups.values());
  }

  void clear() {
    groups.clear();
    alarms.clear();
  }

  /**
   * Schedules the group's timer. Must be called after anything that may have changed its next
   * deadline.
   */
  void arm(GroupEntry entry) {
    arm(entry, entry.group.wakeAtMs());
  }

  private void arm(GroupEntry entry, long wakeAtMs) {
    if (wakeAtMs < entry.alarmMs) {
      entry.alarmMs = wakeAtMs;
      alarms.add(new Alarm(wakeAtMs, entry));
    }
  }

  /** Returns the time at which {@link #onTime} must next be called. */
  long wakeAtMs() {
    Alarm first = alarms.peek();
    return first == null ? Long.MAX_VALUE : first.timeMs;
  }

  void onTime(long nowMs, Effects out) {
    Alarm due;
    while ((due = alarms.peek()) != null && due.timeMs <= nowMs) {
      alarms.poll();
      GroupEntry entry = due.entry;
      if (entry.alarmMs == due.timeMs) {
        // otherwise an earlier timer entry superseded this one
        entry.alarmMs = Long.MAX_VALUE;
        entry.group.onTime(nowMs, out);
        // Wait at least 1 ms, so that tiny client timeouts cannot make a group monopolize the lane.
        arm(entry, Math.max(entry.group.wakeAtMs(), nowMs + 1));
      }
    }
  }
}
