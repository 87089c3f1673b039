package io.castellan.server.kafka.group.assignor;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Assigns partition numbers to members with rack awareness (KIP-881). Each instance builds one
 * assignment.
 *
 * <p>Balance has the highest priority: member loads differ by at most one. Rack locality comes
 * next, then stickiness. Running it again on its own result moves no partition.
 */
final class RackAwareRangeBuilder {
  private static final Comparator<MemberLoad> BY_LOAD =
      Comparator.comparingInt((MemberLoad memberLoad) -> memberLoad.load)
          .thenComparingInt(memberLoad -> memberLoad.index);

  private final List<Set<String>> preferredRacks;
  private final Map<String, MemberLoad> memberLoads = new LinkedHashMap<>();
  private final Map<String, Rack> racks = new HashMap<>();
  private final MemberLoad[] assignees;
  private final int minQuota;

  /**
   * The number of leftover partitions still to be assigned when the partitions do not divide evenly
   * among the members. Each member may get at most one of them.
   */
  private int extraPartitions;

  private static final class MemberLoad {
    final String id;
    final int index;
    final Rack rack;
    int load;

    MemberLoad(String id, int index, Rack rack) {
      this.id = id;
      this.index = index;
      this.rack = rack;
    }
  }

  private static final class Rack {
    final @Nullable String name;
    final NavigableSet<MemberLoad> memberLoads = new TreeSet<>(BY_LOAD);

    /**
     * The partitions assigned to this rack's members, keyed by the set of racks that each partition
     * prefers. Partitions with the same key can move to the same racks, so only one of them needs
     * to be tried when looking for a partition to move.
     */
    final Map<Set<String>, Deque<Integer>> partitionsByRacks = new LinkedHashMap<>();

    Rack(@Nullable String name) {
      this.name = name;
    }
  }

  /**
   * Creates a builder of a rack-aware range assignment.
   *
   * @param members at least one member, in a deterministic order
   * @param preferredRacks for each partition number, the racks whose members should consume it
   */
  RackAwareRangeBuilder(List<AssignorMemberSpec> members, List<Set<String>> preferredRacks) {
    this.preferredRacks = preferredRacks;
    this.assignees = new MemberLoad[preferredRacks.size()];
    this.minQuota = preferredRacks.size() / members.size();
    this.extraPartitions = preferredRacks.size() % members.size();
    Rack unknown = new Rack(null);
    for (AssignorMemberSpec member : members) {
      String name = member.rack();
      Rack rack = name == null ? unknown : racks.computeIfAbsent(name, Rack::new);
      MemberLoad memberLoad = new MemberLoad(member.memberId(), memberLoads.size(), rack);
      memberLoads.put(memberLoad.id, memberLoad);
      rack.memberLoads.add(memberLoad);
    }
  }

  /**
   * Returns whether rack awareness can improve the assignment. That requires members in at least
   * two racks. It also requires a member whose rack is local to some of the partitions but not to
   * all of them.
   */
  static boolean isRackAwarenessUseful(
      List<AssignorMemberSpec> members, List<Set<String>> preferredRacks) {
    Set<String> partiallyPreferredRacks = new HashSet<>();
    preferredRacks.forEach(partiallyPreferredRacks::addAll);
    partiallyPreferredRacks.removeIf(
        rack -> preferredRacks.stream().allMatch(names -> names.contains(rack)));
    return members.stream().anyMatch(member -> partiallyPreferredRacks.contains(member.rack()))
        && members.stream()
            .anyMatch(member -> !Objects.equals(member.rack(), members.get(0).rack()));
  }

  /**
   * Returns the assigned member id for each partition number.
   *
   * @param ownerIds the previous owner of each partition number
   */
  List<String> build(Map<Integer, String> ownerIds) {
    keepOwned(
        ownerIds,
        (partition, owner) ->
            owner.rack.name != null && preferredRacks.get(partition).contains(owner.rack.name));
    // The racks whose members cannot take another partition. These racks are skipped until the
    // assignment changes.
    Set<Rack> tried = new HashSet<>();
    for (int partition = 0; partition < assignees.length; partition++) {
      if (assignees[partition] == null && assignRackLocal(partition, tried)) {
        tried.clear();
      }
    }
    keepOwned(ownerIds, (partition, owner) -> true);
    int next = 0;
    for (MemberLoad memberLoad : memberLoads.values()) {
      for (; next < assignees.length && hasCapacity(memberLoad); next++) {
        if (assignees[next] == null) {
          assign(next, memberLoad);
        }
      }
    }
    return Arrays.stream(assignees).map(memberLoad -> memberLoad.id).toList();
  }

  private void keepOwned(
      Map<Integer, String> ownerIds, BiPredicate<Integer, MemberLoad> shouldKeep) {
    for (int partition = 0; partition < assignees.length; partition++) {
      MemberLoad owner = memberLoads.get(ownerIds.get(partition));
      if (assignees[partition] == null
          && owner != null
          && hasCapacity(owner)
          && shouldKeep.test(partition, owner)) {
        assign(partition, owner);
      }
    }
  }

  /**
   * Assigns a partition to a member in one of the partition's preferred racks, and returns whether
   * that succeeded. All members in those racks may already have their full share. In that case,
   * tries to make room by moving another partition to a different rack that it also prefers.
   */
  private boolean assignRackLocal(int partition, Set<Rack> tried) {
    List<Rack> candidates = new ArrayList<>();
    for (String name : preferredRacks.get(partition)) {
      Rack rack = racks.get(name);
      if (rack != null && tried.add(rack)) {
        candidates.add(rack);
      }
    }
    MemberLoad leastLoaded =
        candidates.stream().map(rack -> rack.memberLoads.first()).min(BY_LOAD).orElse(null);
    if (leastLoaded != null && hasCapacity(leastLoaded)) {
      assign(partition, leastLoaded);
      return true;
    }
    for (Rack rack : candidates) {
      MemberLoad freedMember = moveOneToOtherRack(rack, tried);
      if (freedMember != null) {
        put(partition, freedMember);
        return true;
      }
    }
    return false;
  }

  /**
   * Moves one partition from a member in this rack to a member in another rack. Returns the member
   * that lost the partition, or null if no partition can move. The caller must assign that member
   * another partition.
   */
  private @Nullable MemberLoad moveOneToOtherRack(Rack rack, Set<Rack> tried) {
    for (Deque<Integer> sameRacks : rack.partitionsByRacks.values()) {
      if (!sameRacks.isEmpty()) {
        MemberLoad memberLoad = assignees[sameRacks.getLast()];
        if (assignRackLocal(sameRacks.getLast(), tried)) {
          sameRacks.removeLast();
          return memberLoad;
        }
      }
    }
    return null;
  }

  private boolean hasCapacity(MemberLoad memberLoad) {
    return memberLoad.load < minQuota || (memberLoad.load == minQuota && extraPartitions > 0);
  }

  private void assign(int partition, MemberLoad memberLoad) {
    if (memberLoad.load == minQuota) {
      extraPartitions--;
    }
    memberLoad.rack.memberLoads.remove(memberLoad);
    memberLoad.load++;
    memberLoad.rack.memberLoads.add(memberLoad);
    put(partition, memberLoad);
  }

  private void put(int partition, MemberLoad memberLoad) {
    assignees[partition] = memberLoad;
    memberLoad
        .rack
        .partitionsByRacks
        .computeIfAbsent(preferredRacks.get(partition), sameRacks -> new ArrayDeque<>())
        .add(partition);
  }
}
