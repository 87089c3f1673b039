package io.castellan.server.balance.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Evens out the traffic that brokers lead, since a leader also sends it to the followers and the
 * consumers. Two brokers exchange the preferred leadership of two partitions, which keeps their
 * counts and copies no data.
 */
final class LeaderTrafficBalancer {
  /** How far above the mean a broker may be. */
  private static final double TOLERANCE = 0.1;

  /** The least relief, as a fraction of the mean, that is worth two leader changes. */
  private static final double MIN_RELIEF = 0.001;

  private record Led(List<Integer> replicas, double traffic, boolean mayReorder) {}

  private static final class Leader {
    final int id;
    final List<Led> reorderable = new ArrayList<>();
    double traffic;

    Leader(int id) {
      this.id = id;
    }
  }

  private final Map<Integer, Leader> leaders = new TreeMap<>();
  private final List<Led> partitions = new ArrayList<>();

  LeaderTrafficBalancer(Collection<Integer> brokerIds) {
    brokerIds.forEach(id -> leaders.put(id, new Leader(id)));
  }

  /** Adds a replica list, which {@link #balance} reads and may reorder in place. */
  void add(List<Integer> replicas, double traffic, boolean mayReorder) {
    partitions.add(new Led(replicas, traffic, mayReorder));
  }

  void balance() {
    partitions.forEach(this::register);
    double mean = partitions.stream().mapToDouble(Led::traffic).sum() / leaders.size();
    for (boolean changed = true; changed; ) {
      changed = false;
      for (Leader leader : leaders.values()) {
        double limit = (1 + TOLERANCE) * mean;
        while (leader.traffic > limit && relieve(leader, MIN_RELIEF * mean)) {
          limit = (1 + TOLERANCE / 2) * mean;
          changed = true;
        }
      }
    }
  }

  /** Gives a partition to the least busy broker that can return its quietest one. */
  private boolean relieve(Leader source, double minRelief) {
    List<Leader> targets = new ArrayList<>(leaders.values());
    targets.sort(Comparator.comparingDouble(leader -> leader.traffic));
    for (Leader target : targets.subList(0, targets.indexOf(source))) {
      Led back = shared(target, source).min(Comparator.comparingDouble(Led::traffic)).orElse(null);
      if (back == null) {
        continue;
      }
      double gap = source.traffic - target.traffic;
      ToDoubleFunction<Led> relief =
          led -> Math.min(led.traffic - back.traffic, gap - led.traffic + back.traffic);
      Led out = shared(source, target).max(Comparator.comparingDouble(relief)).orElse(null);
      if (out != null && relief.applyAsDouble(out) > minRelief) {
        transfer(out, source, target);
        transfer(back, target, source);
        return true;
      }
    }
    return false;
  }

  private static Stream<Led> shared(Leader leader, Leader follower) {
    Integer id = follower.id;
    return leader.reorderable.stream().filter(led -> led.replicas.contains(id));
  }

  @SuppressWarnings("ReferenceEquality") // Two partitions may have equal replicas and traffic.
  private void transfer(Led led, Leader from, Leader to) {
    from.traffic -= led.traffic;
    from.reorderable.removeIf(other -> other == led);
    Collections.swap(led.replicas, 0, led.replicas.indexOf(to.id));
    register(led);
  }

  private void register(Led led) {
    Leader leader = Objects.requireNonNull(leaders.get(led.replicas.get(0)));
    leader.traffic += led.traffic;
    if (led.mayReorder) {
      leader.reorderable.add(led);
    }
  }
}
