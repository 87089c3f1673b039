package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DIMENSIONS;
import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.balance.core.ClusterModel.REPLICAS;
import static io.castellan.server.balance.core.ClusterModel.ROUNDING;
import static io.castellan.server.balance.core.ClusterModel.TRAFFIC;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Evens out disk use, then traffic, then replica counts, by moving or swapping replicas. A later
 * dimension never takes a broker out of tolerance in an earlier one. A step skews a topic only for
 * a broker that is out of tolerance, and if no other step is as cheap.
 *
 * <p>Only a broker that is out of tolerance starts a search, but the search then brings it well
 * inside. So a little drift after a plan does not cause another plan. For traffic and counts, only
 * bargains are worth that margin.
 */
final class ReplicaBalancer {
  /** The fraction of the tolerance at which a search ends. */
  private static final double SETTLED = 0.4;

  /** By dimension, the least relief for which one unit of data is worth copying. */
  private static final double[] MIN_RELIEF = {0.05, 0.25, 0.25};

  /** The relief for one unit of data that is looked for first. */
  private static final double BARGAIN = 3;

  /** How much the choice of a replica favors topics that the target lacks. */
  private static final double TOPIC_SPREAD = 0.3;

  /** How much it favors a topic that is out of tolerance, which saves a move of its own. */
  private static final double SKEW_RELIEF = 0.6;

  // Without these limits, planning takes quadratic time.
  private static final int MAX_CANDIDATES = 256;
  private static final int MAX_SWAP_CANDIDATES = 48;
  private static final int MAX_SWAP_PARTNERS = 8;
  private static final int MAX_TRADED = 24;

  private final ClusterModel model;
  private final boolean keepsOrigins;

  /** The open hosts. They stay nearly sorted from one step to the next. */
  private final List<Host> byExcess;

  /** The pairs of hosts between which racks or space allowed no move in the current pass. */
  private final BitSet blocked = new BitSet();

  /** By how much the current attempt may raise a topic's skew. */
  private double allowedSkew;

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

  /** Makes one pass for some hosts against all open ones, and returns whether a replica moved. */
  boolean balance(List<Host> hosts) {
    boolean moved = false;
    for (int d = 0; d < DIMENSIONS; d++) {
      moved |= even(hosts, d);
    }
    return moved;
  }

  /** Terminates because each step lowers the sum of the squared excesses, each over its share. */
  private boolean even(List<Host> hosts, int d) {
    blocked.clear();
    List<Host> uneven = new ArrayList<>(hosts);
    uneven.removeIf(host -> Math.abs(host.excess[d]) <= model.tolerance(host, d));
    Set<Host> begun = new HashSet<>();
    while (!uneven.isEmpty()) {
      Host worst =
          Collections.max(
              uneven, (a, b) -> Double.compare(Math.abs(a.overload(d)), Math.abs(b.overload(d))));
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
    byExcess.sort((a, b) -> {
      int order = Double.compare(a.overload(d), b.overload(d));
      return order == 0 ? Integer.compare(a.id, b.id) : order;
    });
    List<Host> partners = new ArrayList<>(byExcess.size());
    double bound = Math.abs(host.overload(d)) - (minGap + ROUNDING) / host.share;
    for (int i = 0; i < byExcess.size(); i++) {
      Host other = byExcess.get(gives ? i : byExcess.size() - 1 - i);
      if ((gives ? 1 : -1) * other.overload(d) < bound
          && !blocked.get(gives ? pair(host, other) : pair(other, host))) {
        partners.add(other);
      }
    }
    boolean urgent = Math.abs(host.excess[d]) > model.tolerance(host, d);
    // A later dimension can often be evened out by choosing other replicas for the planned moves.
    List<Host> nearest = partners.subList(0, Math.min(MAX_SWAP_PARTNERS, partners.size()));
    BooleanSupplier plain = () -> step(host, partners, d, MIN_RELIEF[d]);
    BooleanSupplier traded =
        () ->
            nearest.stream()
                .anyMatch(other -> gives ? trade(host, other, d) : trade(other, host, d));
    // Idle topics cost nothing to move, so they would be the ballast that evens out the counts.
    double most = d == REPLICAS ? TopicSpread.SLIGHT : Double.POSITIVE_INFINITY;
    double skew = urgent ? most : 0;
    return (d != DISK && attempt(skew, () -> step(host, nearest, d, BARGAIN)))
        || ((d == DISK || urgent) && attempt(skew, plain))
        || (d != DISK && urgent && attempt(skew, traded));
  }

  private boolean attempt(double skew, BooleanSupplier step) {
    allowedSkew = 0;
    boolean done = step.getAsBoolean();
    allowedSkew = skew;
    return done || (skew > 0 && step.getAsBoolean());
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
    double[] gap = gaps(source, target);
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
      anyMovable = anyMovable || mayMove(item, source, target);
      if (!anyMovable) {
        continue;
      }
      double copied = copied(item, source, target);
      if (helps(item.weight, price * copied, source, target, d)) {
        double skew = item.topic.skewChange(source, target, 1);
        double here = item.topic.replicas[source.index] / source.share;
        double there = item.topic.replicas[target.index] / target.share;
        double cost = Math.sqrt(dot(item.weight, item.weight));
        double score =
            gain(item.weight, gap) / (cost * gapLength)
                + TOPIC_SPREAD * (here - there) / (here + there)
                + (copied < item.weight[DISK] ? 1 : 0)
                - SKEW_RELIEF * Math.signum(skew)
                + diskFill(item, source);
        if (score > bestScore && skew <= allowedSkew && mayMove(item, source, target)) {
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

  /** A replica that leaves a broker's fullest disk saves a move between its disks. */
  private static double diskFill(Item item, Host source) {
    PlannedDisk disk = source.disks.size() > 1 ? item.disk(source) : null;
    return disk == null ? 0 : Math.min(2, disk.bytes / Math.max(1, disk.dueBytes));
  }

  private boolean keepsSpread(Item item, Host source, Host target, int count) {
    return item.topic.skewChange(source, target, count) <= allowedSkew;
  }

  /** Exchanges two replicas, for a gap that every single one is too large for. */
  private boolean swap(Host source, Host target, int d, double price) {
    double[] gap = gaps(source, target);
    List<Item> returning = sample(target, source, d);
    List<Item> best = List.of();
    double bestScore = Double.NEGATIVE_INFINITY;
    for (Item out : sample(source, target, d)) {
      for (Item back : returning) {
        double[] net = minus(out.weight, back.weight);
        double copied = copied(out, source, target) + copied(back, target, source);
        double score = Math.min(net[d], gap[d] - net[d]) / (gap[d] + Math.max(0, copied));
        if (score > bestScore
            && helps(net, price * copied, source, target, d)
            && (out.topic == back.topic
                || (keepsSpread(out, source, target, 1) && keepsSpread(back, target, source, 1)))) {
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
      if (!keepsSpread(one, giver, taker, 1)) {
        continue;
      }
      List<Item> left = new ArrayList<>(offered);
      List<Item> several = new ArrayList<>();
      double[] net = one.weight;
      double copied = copied(one, giver, taker);
      while (several.size() < MAX_TRADED && !left.isEmpty() && net[DISK] > 0) {
        double[] owed = net;
        Item next =
            Collections.min(left, Comparator.comparingDouble(item -> misfit(item.weight, owed, d)));
        left.remove(next);
        if (!next.fitsWith(several, giver)
            || !keepsSpread(next, taker, giver, 1 + next.siblingsIn(several))) {
          continue;
        }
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
  static double copied(Item item, Host source, Host target) {
    return item.weight[DISK]
        * ((item.origins.contains(source) ? 1 : 0) - (item.origins.contains(target) ? 1 : 0));
  }

  private boolean helps(double[] shift, double minRelief, Host source, Host target, int d) {
    // By how much the higher of the two loads falls.
    double relief = Math.min(shift[d], ClusterModel.gap(source, target, d) - shift[d]);
    if (relief < Math.max(ROUNDING, minRelief)) {
      return false;
    }
    for (int earlier = 0; earlier < d; earlier++) {
      if (model.harm(source, earlier, -shift[earlier]) > 0
          || model.harm(target, earlier, shift[earlier]) > 0) {
        return false;
      }
    }
    return true;
  }

  private static double[] gaps(Host source, Host target) {
    double[] gaps = new double[DIMENSIONS];
    Arrays.setAll(gaps, d -> ClusterModel.gap(source, target, d));
    return gaps;
  }

  /** Returns half of what a shift takes off the sum of the squared excesses. */
  private static double gain(double[] shift, double[] gap) {
    return dot(shift, gap) - dot(shift, shift);
  }

  static double dot(double[] a, double[] b) {
    return a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
  }

  static double[] minus(double[] a, double[] b) {
    return new double[] {a[0] - b[0], a[1] - b[1], a[2] - b[2]};
  }
}
