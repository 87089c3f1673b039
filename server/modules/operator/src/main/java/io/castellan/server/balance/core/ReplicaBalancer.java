package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DIMENSIONS;
import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.balance.core.ClusterModel.REPLICAS;
import static io.castellan.server.balance.core.ClusterModel.TRAFFIC;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Evens out disk use, then traffic, then replica counts, by moving or swapping replicas. A later
 * dimension never takes a broker out of tolerance in an earlier one.
 *
 * <p>Only a broker that is out of tolerance starts a search, but the search then brings it well
 * inside. So a little drift after a plan does not cause another plan.
 */
final class ReplicaBalancer {
  /** The fraction of the tolerance at which a search ends. */
  private static final double SETTLED = 0.4;

  /** The fraction of an earlier dimension's tolerance that a later one may use up. */
  private static final double SLACK = 0.8;

  /** By dimension, the least relief for which one unit of data is worth copying. */
  private static final double[] MIN_RELIEF = {0.05, 0.25, 0.25};

  /** The relief for one unit of data that is looked for first. */
  private static final double BARGAIN = 3;

  /** How much the choice of a replica favors topics that the target lacks. */
  private static final double TOPIC_SPREAD = 0.3;

  private static final double ROUNDING = 1e-9;

  // Without these limits, planning takes quadratic time.
  private static final int MAX_CANDIDATES = 256;
  private static final int MAX_SWAP_CANDIDATES = 48;
  private static final int MAX_SWAP_PARTNERS = 8;
  private static final int MAX_TRADED = 24;
  private static final int MAX_ROUNDS = 20;

  private final ClusterModel model;
  private final boolean keepsOrigins;

  /** The open hosts. They stay nearly sorted from one step to the next. */
  private final List<Host> byExcess;

  /** The pairs of hosts between which racks or space allowed no move in the current pass. */
  private final BitSet blocked = new BitSet();

  /**
   * Creates a balancer.
   *
   * @param keepsOrigins whether only the replicas that the plan moves anyway may move
   */
  ReplicaBalancer(ClusterModel model, boolean keepsOrigins) {
    this.model = model;
    this.byExcess = new ArrayList<>(model.open);
    this.keepsOrigins = keepsOrigins;
  }

  /** Balances some hosts against all open ones. */
  void balance(List<Host> hosts) {
    boolean moved = true;
    for (int round = 0; moved && round < MAX_ROUNDS; round++) {
      moved = false;
      for (int d = 0; d < DIMENSIONS; d++) {
        moved |= even(hosts, d);
      }
    }
  }

  /** Terminates because each step lowers the sum of the squared excesses. */
  private boolean even(List<Host> hosts, int d) {
    blocked.clear();
    List<Host> uneven = new ArrayList<>(hosts);
    uneven.removeIf(host -> Math.abs(host.excess[d]) <= model.tolerance(host, d));
    Set<Host> begun = new HashSet<>();
    while (!uneven.isEmpty()) {
      Host worst =
          Collections.max(uneven, Comparator.comparingDouble(host -> Math.abs(host.excess[d])));
      double tolerance = model.tolerance(worst, d);
      if (Math.abs(worst.excess[d]) > SETTLED * tolerance
          && improve(worst, d, begun.contains(worst) ? SETTLED * tolerance : tolerance)) {
        begun.add(worst);
      } else {
        uneven.remove(worst);
      }
    }
    return !begun.isEmpty();
  }

  /** Makes one step with the most unlike partner that allows one. */
  private boolean improve(Host host, int d, double minGap) {
    boolean gives = host.excess[d] > 0;
    byExcess.sort(
        Comparator.<Host>comparingDouble(other -> other.excess[d])
            .thenComparingInt(other -> other.id));
    List<Host> partners = new ArrayList<>(byExcess);
    partners.removeIf(
        other ->
            (gives ? 1 : -1) * (host.excess[d] - other.excess[d]) <= minGap + ROUNDING
                || blocked.get(gives ? pair(host, other) : pair(other, host)));
    if (!gives) {
      Collections.reverse(partners);
    }
    // A later dimension can often be evened out by choosing other replicas for the planned moves.
    List<Host> nearest = partners.subList(0, Math.min(MAX_SWAP_PARTNERS, partners.size()));
    return (d != DISK && step(host, nearest, d, BARGAIN))
        || step(host, partners, d, MIN_RELIEF[d])
        || (d != DISK
            && Math.abs(host.excess[d]) > model.tolerance(host, d)
            && nearest.stream()
                .anyMatch(other -> gives ? trade(host, other, d) : trade(other, host, d)));
  }

  /** The price is the least relief for one unit of data. */
  private boolean step(Host host, List<Host> partners, int d, double price) {
    boolean gives = host.excess[d] > 0;
    return partners.stream()
            .anyMatch(other -> gives ? move(host, other, d, price) : move(other, host, d, price))
        || (d != REPLICAS
            && partners.stream()
                .filter(other -> !blocked.get(gives ? pair(host, other) : pair(other, host)))
                .limit(MAX_SWAP_PARTNERS)
                .anyMatch(
                    other -> gives ? swap(host, other, d, price) : swap(other, host, d, price)));
  }

  /**
   * Moves the replica whose load is most like the difference between the two hosts. That closes the
   * gaps of all dimensions together, so the later ones seldom need moves of their own.
   */
  private boolean move(Host source, Host target, int d, double price) {
    double[] gap = minus(source.excess, target.excess);
    double gapLength = Math.sqrt(dot(gap, gap));
    Item best = null;
    boolean anyMovable = false;
    double bestScore = Double.NEGATIVE_INFINITY;
    // While many more moves are to follow, they make up for a rough choice.
    int candidates =
        gap[d] * source.items.size() > MAX_CANDIDATES ? MAX_CANDIDATES / 8 : MAX_CANDIDATES;
    for (int i = 0; i < source.items.size() && (best == null || i < candidates); i++) {
      source.cursor = (source.cursor + 1) % source.items.size();
      Item item = source.items.get(source.cursor);
      if (!mayMove(item, source, target)) {
        continue;
      }
      anyMovable = true;
      double copied = copied(item, source, target);
      if (helps(item.weight, price * copied, source, target, d)) {
        int here = item.topicReplicas[source.index];
        int there = item.topicReplicas[target.index];
        double cost = Math.sqrt(dot(item.weight, item.weight));
        double score =
            gain(item.weight, gap) / (cost * gapLength)
                + TOPIC_SPREAD * (here - there) / (here + there)
                + (copied < item.weight[DISK] ? 1 : 0);
        if (score > bestScore) {
          best = item;
          bestScore = score;
        }
      }
    }
    blocked.set(pair(source, target), !anyMovable);
    if (best != null) {
      best.move(source, target);
    }
    return best != null;
  }

  /** Exchanges two replicas, for a gap that every single one is too large for. */
  private boolean swap(Host source, Host target, int d, double price) {
    double[] gap = minus(source.excess, target.excess);
    List<Item> returning = sample(target, source, d);
    List<Item> best = List.of();
    double bestScore = Double.NEGATIVE_INFINITY;
    for (Item out : sample(source, target, d)) {
      for (Item back : returning) {
        double[] net = minus(out.weight, back.weight);
        double copied = copied(out, source, target) + copied(back, target, source);
        double score = Math.min(net[d], gap[d] - net[d]) / (gap[d] + Math.max(0, copied));
        if (score > bestScore && helps(net, price * copied, source, target, d)) {
          best = List.of(out, back);
          bestScore = score;
        }
      }
    }
    if (!best.isEmpty()) {
      best.get(0).move(source, target);
      best.get(1).move(target, source);
    }
    return !best.isEmpty();
  }

  /** Exchanges one replica for several, where any move or swap would upset an earlier dimension. */
  private boolean trade(Host source, Host target, int d) {
    // The source gives a busy replica for quiet ones, or takes a large one for small ones.
    Host giver = d == TRAFFIC ? source : target;
    Host taker = d == TRAFFIC ? target : source;
    List<Item> offered = sample(taker, giver, DISK);
    for (Item one : sample(giver, taker, DISK)) {
      List<Item> left = new ArrayList<>(offered);
      List<Item> several = new ArrayList<>();
      double[] net = one.weight;
      double copied = copied(one, giver, taker);
      while (several.size() < MAX_TRADED && !left.isEmpty() && net[DISK] > 0) {
        double[] owed = net;
        Item next =
            Collections.min(left, Comparator.comparingDouble(item -> misfit(item.weight, owed, d)));
        left.remove(next);
        several.add(next);
        net = minus(net, next.weight);
        copied += copied(next, taker, giver);
        if (helps(
            d == TRAFFIC ? net : minus(new double[DIMENSIONS], net),
            MIN_RELIEF[DISK] * copied,
            source,
            target,
            d)) {
          one.move(giver, taker);
          several.forEach(item -> item.move(taker, giver));
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Ranks the replicas that pay for a traded one: the quietest, or those whose mix of data and
   * traffic is most like what is owed.
   */
  private static double misfit(double[] weight, double[] owed, int d) {
    if (weight[DISK] == 0) {
      return Double.POSITIVE_INFINITY;
    } else if (weight[DISK] > owed[DISK]) {
      return Integer.MAX_VALUE + weight[DISK]; // After all that fit, the smallest first.
    }
    return Math.abs(
        weight[TRAFFIC] / weight[DISK] - (d == TRAFFIC ? 0 : owed[TRAFFIC] / owed[DISK]));
  }

  /** Returns movable replicas from the lightest to the heaviest. */
  private List<Item> sample(Host source, Host target, int d) {
    List<Item> all =
        source.items.stream()
            .filter(item -> mayMove(item, source, target))
            .sorted(
                Comparator.<Item>comparingDouble(item -> item.weight[d])
                    .thenComparing(item -> item.id))
            .toList();
    return all.size() <= MAX_SWAP_CANDIDATES
        ? all
        : IntStream.range(0, MAX_SWAP_CANDIDATES)
            .mapToObj(i -> all.get(i * (all.size() - 1) / (MAX_SWAP_CANDIDATES - 1)))
            .toList();
  }

  private int pair(Host source, Host target) {
    return source.index * model.hosts.size() + target.index;
  }

  private boolean mayMove(Item item, Host source, Host target) {
    return !(keepsOrigins && item.origins.contains(source)) && item.canMove(source, target);
  }

  /** Returns the data that a step adds to the plan: none if it only redirects an earlier one. */
  private static double copied(Item item, Host source, Host target) {
    return item.weight[DISK]
        * ((item.origins.contains(source) ? 1 : 0) - (item.origins.contains(target) ? 1 : 0));
  }

  private boolean helps(double[] shift, double minRelief, Host source, Host target, int d) {
    // By how much the higher of the two loads falls.
    double relief = Math.min(shift[d], source.excess[d] - target.excess[d] - shift[d]);
    if (relief < Math.max(ROUNDING, minRelief)) {
      return false;
    }
    for (int earlier = 0; earlier < d; earlier++) {
      if (harms(source, earlier, -shift[earlier]) || harms(target, earlier, shift[earlier])) {
        return false;
      }
    }
    return true;
  }

  private boolean harms(Host host, int d, double change) {
    return Math.abs(host.excess[d] + change)
        > Math.max(Math.abs(host.excess[d]), SLACK * model.tolerance(host, d));
  }

  /** Returns half of what a shift takes off the sum of the squared excesses. */
  private static double gain(double[] shift, double[] gap) {
    return dot(shift, gap) - dot(shift, shift);
  }

  static double dot(double[] a, double[] b) {
    return a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
  }

  private static double[] minus(double[] a, double[] b) {
    return new double[] {a[0] - b[0], a[1] - b[1], a[2] - b[2]};
  }
}
