package io.castellan.server.kafka.group.assignor;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the number of partitions per member during one assignment, so that the least loaded member
 * is found quickly. Members with the same subscription share one sorted set.
 */
final class Scales {
  private static final Comparator<Reader> BY_LOAD =
      Comparator.comparingInt(Reader::load).thenComparingInt(reader -> reader.place);

  private final List<Reader> readers = new ArrayList<>();
  private final Map<Uuid, List<Crowd>> crowds = new HashMap<>();
  private final int crowdCount;

  /** A member and the partitions assigned to it so far. */
  static final class Reader {
    private final Subscriber member;
    private final int place;
    private final Crowd crowd;
    private final Set<TopicIdPartition> has = new HashSet<>();

    private Reader(Subscriber member, int place, Crowd crowd) {
      this.member = member;
      this.place = place;
      this.crowd = crowd;
    }

    Subscriber member() {
      return member;
    }

    int load() {
      return has.size();
    }

    Set<TopicIdPartition> has() {
      return has;
    }
  }

  /** The members that have the same subscription. */
  private static final class Crowd {
    private final TreeSet<Reader> all = new TreeSet<>(BY_LOAD);
    private final Map<String, TreeSet<Reader>> byRack = new HashMap<>();

    void add(Reader reader) {
      all.add(reader);
      String rack = reader.member.rack();
      if (rack != null) {
        byRack.computeIfAbsent(rack, name -> new TreeSet<>(BY_LOAD)).add(reader);
      }
    }

    void remove(Reader reader) {
      all.remove(reader);
      String rack = reader.member.rack();
      TreeSet<Reader> near = rack == null ? null : byRack.get(rack);
      if (near != null) {
        near.remove(reader);
      }
    }
  }

  Scales(List<Subscriber> subscribers) {
    Map<Set<Uuid>, Crowd> bySubscription = new HashMap<>();
    List<Subscriber> ordered = new ArrayList<>(subscribers);
    ordered.sort(Comparator.comparing(Subscriber::rank));
    for (Subscriber member : ordered) {
      Crowd crowd = bySubscription.get(member.topics());
      if (crowd == null) {
        crowd = new Crowd();
        bySubscription.put(member.topics(), crowd);
        for (Uuid topic : member.topics()) {
          crowds.computeIfAbsent(topic, id -> new ArrayList<>()).add(crowd);
        }
      }
      Reader reader = new Reader(member, readers.size(), crowd);
      readers.add(reader);
      crowd.add(reader);
    }
    this.crowdCount = bySubscription.size();
  }

  List<Reader> readers() {
    return readers;
  }

  int count() {
    return readers.size();
  }

  /** Returns whether all members subscribe to the same topics. */
  boolean areAlike() {
    return crowdCount == 1;
  }

  int readerCount(Uuid topic) {
    return crowds.getOrDefault(topic, List.of()).stream().mapToInt(crowd -> crowd.all.size()).sum();
  }

  void add(Reader reader, TopicIdPartition partition) {
    reader.crowd.remove(reader);
    reader.has.add(partition);
    reader.crowd.add(reader);
  }

  void remove(Reader reader, TopicIdPartition partition) {
    reader.crowd.remove(reader);
    reader.has.remove(partition);
    reader.crowd.add(reader);
  }

  /** Returns the least loaded subscriber of a topic, or null if it has no subscribers. */
  @Nullable Reader lightest(Uuid topic) {
    Reader lightest = null;
    for (Crowd crowd : crowds.getOrDefault(topic, List.of())) {
      lightest = lighter(lightest, crowd.all);
    }
    return lightest;
  }

  /** Returns the least loaded subscriber of a topic in one of the given racks, or null. */
  @Nullable Reader lightest(Uuid topic, Set<String> racks) {
    Reader lightest = null;
    for (String rack : racks) {
      for (Crowd crowd : crowds.getOrDefault(topic, List.of())) {
        lightest = lighter(lightest, crowd.byRack.get(rack));
      }
    }
    return lightest;
  }

  private static @Nullable Reader lighter(
      @Nullable Reader lightest, @Nullable SortedSet<Reader> others) {
    if (others == null || others.isEmpty()) {
      return lightest;
    }
    Reader first = others.first();
    return lightest == null || BY_LOAD.compare(first, lightest) < 0 ? first : lightest;
  }

  int lowestLoad() {
    return readers.stream().mapToInt(Reader::load).min().orElse(0);
  }

  /**
   * Returns a snapshot of the members in descending order of load. Later moves do not reorder it.
   */
  List<Reader> heaviestFirst() {
    List<Reader> ordered = new ArrayList<>(readers);
    ordered.sort(BY_LOAD.reversed());
    return ordered;
  }

  Map<String, Set<TopicIdPartition>> result() {
    Map<String, Set<TopicIdPartition>> result = new HashMap<>();
    readers.forEach(reader -> result.put(reader.member.memberId(), reader.has));
    return result;
  }
}
