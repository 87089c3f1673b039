package io.castellan.server.balance.core;

import io.castellan.server.balance.core.LeaderModel.Cell;
import io.castellan.server.balance.core.LeaderModel.Leader;
import io.castellan.server.balance.core.LeaderModel.Led;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Evens out the traffic that brokers lead, since a leader also sends it to the followers and the
 * consumers. Two brokers exchange the preferred leadership of two partitions, which keeps their
 * counts and each topic's spread, and copies no data.
 */
final class LeaderTrafficBalancer {
  /** How far above the mean a broker may be. */
  private static final double TOLERANCE = 0.1;

  /** The least relief, as a fraction of the mean, that is worth two leader changes. */
  private static final double MIN_RELIEF = 0.001;

  /** A partition, and the follower that could lead it. */
  private record Handover(Led led, Cell to) {
    boolean keepsEven() {
      return PreferredLeaderBalancer.keepsEven(led.leader, to);
    }

    Handover quieter(@Nullable Handover other) {
      return other != null && other.led.traffic() < led.traffic() ? other : this;
    }
  }

  private final List<Leader> leaders;

  LeaderTrafficBalancer(LeaderModel model) {
    leaders = model.leaders;
  }

  /** Makes one pass, and returns whether a leader changed. */
  boolean balance() {
    double mean = leaders.stream().mapToDouble(leader -> leader.traffic).average().orElse(0);
    boolean changed = false;
    for (Leader leader : leaders) {
      double limit = (1 + TOLERANCE) * mean;
      while (leader.traffic > limit && relieve(leader, MIN_RELIEF * mean)) {
        limit = (1 + TOLERANCE / 2) * mean;
        changed = true;
      }
    }
    return changed;
  }

  /** Gives a partition to the least busy broker that can return a quieter one. */
  private boolean relieve(Leader source, double minRelief) {
    return leaders.stream()
        .filter(target -> target.traffic < source.traffic)
        .sorted(Comparator.comparingDouble(target -> target.traffic))
        .anyMatch(target -> exchange(source, target, minRelief));
  }

  private static boolean exchange(Leader source, Leader target, double minRelief) {
    Map<TopicSpread, Handover> quietestOfTopic = new HashMap<>();
    Handover quietest = null;
    for (Handover back : handovers(target, source)) {
      quietestOfTopic.merge(back.to.topic, back, Handover::quieter);
      quietest = back.keepsEven() ? back.quieter(quietest) : quietest;
    }
    List<Handover> best = List.of();
    double most = minRelief;
    for (Handover out : quietestOfTopic.isEmpty() ? best : handovers(source, target)) {
      Handover sibling = quietestOfTopic.get(out.to.topic);
      Handover back = quietest != null && out.keepsEven() ? quietest.quieter(sibling) : sibling;
      if (back != null) {
        double shift = out.led.traffic() - back.led.traffic();
        double relief = Math.min(shift, source.traffic - target.traffic - shift);
        if (relief > most) {
          best = List.of(out, back);
          most = relief;
        }
      }
    }
    best.forEach(each -> each.led.transfer(each.to));
    return !best.isEmpty();
  }

  private static List<Handover> handovers(Leader leader, Leader follower) {
    List<Handover> handovers = new ArrayList<>();
    for (Led led : leader.partitions) {
      for (Cell replica : led.replicas) {
        if (replica.broker == follower) {
          handovers.add(new Handover(led, replica));
        }
      }
    }
    return handovers;
  }
}
