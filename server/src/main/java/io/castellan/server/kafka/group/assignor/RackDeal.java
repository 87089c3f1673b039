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
final class RackDeal {
  private static final Comparator<Reader> BY_LOAD =
      Comparator.comparingInt((Reader reader) -> reader.load)
          .thenComparingInt(reader -> reader.place);

  private final List<Set<String>> near;
  private final Map<String, Reader> readers = new LinkedHashMap<>();
  private final Map<String, Rack> racks = new HashMap<>();
  private final Reader[] dealt;
  private final int fairShare;

  /** The number of members that may still get one partition more than the minimum quota. */
  private int spareCount;

  private static final class Reader {
    final String id;
    final int place;
    final Rack rack;
    int load;

    Reader(String id, int place, Rack rack) {
      this.id = id;
      this.place = place;
      this.rack = rack;
    }
  }

  private static final class Rack {
    final @Nullable String name;
    final NavigableSet<Reader> readers = new TreeSet<>(BY_LOAD);

    /**
     * The partitions assigned in this rack, grouped by their preferred racks. Freeing capacity
     * tries one partition from each group.
     */
    final Map<Set<String>, Deque<Integer>> numbers = new LinkedHashMap<>();

    Rack(@Nullable String name) {
      this.name = name;
    }
  }

  /**
   * Creates a builder.
   *
   * @param members at least one member, in a deterministic order
   * @param near the preferred racks of each partition number
   */
  RackDeal(List<Subscriber> members, List<Set<String>> near) {
    this.near = near;
    this.dealt = new Reader[near.size()];
    this.fairShare = near.size() / members.size();
    this.spareCount = near.size() % members.size();
    Rack unknown = new Rack(null);
    for (Subscriber member : members) {
      String name = member.rack();
      Rack rack = name == null ? unknown : racks.computeIfAbsent(name, Rack::new);
      Reader reader = new Reader(member.memberId(), readers.size(), rack);
      readers.put(reader.id, reader);
      rack.readers.add(reader);
    }
  }

  /**
   * Returns whether members are in different racks and some member's rack is preferred for some
   * partitions but not all.
   */
  static boolean makesADifference(List<Subscriber> members, List<Set<String>> near) {
    Set<String> uneven = new HashSet<>();
    near.forEach(uneven::addAll);
    uneven.removeIf(rack -> near.stream().allMatch(names -> names.contains(rack)));
    return members.stream().anyMatch(member -> uneven.contains(member.rack()))
        && members.stream()
            .anyMatch(member -> !Objects.equals(member.rack(), members.get(0).rack()));
  }

  /**
   * Returns the assigned member id for each partition number.
   *
   * @param ownerIds the previous owner of each partition number
   */
  List<String> deal(Map<Integer, String> ownerIds) {
    keep(
        ownerIds,
        (number, owner) -> owner.rack.name != null && near.get(number).contains(owner.rack.name));
    // A rack in which no capacity could be freed need not be retried until a partition moves.
    Set<Rack> tried = new HashSet<>();
    for (int number = 0; number < dealt.length; number++) {
      if (dealt[number] == null && giveNear(number, tried)) {
        tried.clear();
      }
    }
    keep(ownerIds, (number, owner) -> true);
    int next = 0;
    for (Reader reader : readers.values()) {
      for (; next < dealt.length && hasRoom(reader); next++) {
        if (dealt[next] == null) {
          give(next, reader);
        }
      }
    }
    return Arrays.stream(dealt).map(reader -> reader.id).toList();
  }

  private void keep(Map<Integer, String> ownerIds, BiPredicate<Integer, Reader> stays) {
    for (int number = 0; number < dealt.length; number++) {
      Reader owner = readers.get(ownerIds.get(number));
      if (dealt[number] == null && owner != null && hasRoom(owner) && stays.test(number, owner)) {
        give(number, owner);
      }
    }
  }

  /**
   * Assigns a partition to a member in a preferred rack, if necessary by moving another partition
   * to an equally preferred rack. Returns whether it succeeded.
   */
  private boolean giveNear(int number, Set<Rack> tried) {
    List<Rack> candidates = new ArrayList<>();
    for (String name : near.get(number)) {
      Rack rack = racks.get(name);
      if (rack != null && tried.add(rack)) {
        candidates.add(rack);
      }
    }
    Reader lightest =
        candidates.stream().map(rack -> rack.readers.first()).min(BY_LOAD).orElse(null);
    if (lightest != null && hasRoom(lightest)) {
      give(number, lightest);
      return true;
    }
    for (Rack rack : candidates) {
      Reader relieved = passOneOn(rack, tried);
      if (relieved != null) {
        put(number, relieved);
        return true;
      }
    }
    return false;
  }

  /**
   * Moves one partition out of the rack and returns the member that lost it, which must get a
   * replacement. Returns null if no partition can move.
   */
  private @Nullable Reader passOneOn(Rack rack, Set<Rack> tried) {
    for (Deque<Integer> kind : rack.numbers.values()) {
      if (!kind.isEmpty()) {
        Reader reader = dealt[kind.getLast()];
        if (giveNear(kind.getLast(), tried)) {
          kind.removeLast();
          return reader;
        }
      }
    }
    return null;
  }

  private boolean hasRoom(Reader reader) {
    return reader.load < fairShare || (reader.load == fairShare && spareCount > 0);
  }

  private void give(int number, Reader reader) {
    if (reader.load == fairShare) {
      spareCount--;
    }
    reader.rack.readers.remove(reader);
    reader.load++;
    reader.rack.readers.add(reader);
    put(number, reader);
  }

  private void put(int number, Reader reader) {
    dealt[number] = reader;
    reader.rack.numbers.computeIfAbsent(near.get(number), kind -> new ArrayDeque<>()).add(number);
  }
}
