package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DIMENSIONS;
import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.balance.core.ClusterModel.TRAFFIC;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Spreads each topic's replicas over the brokers, as far as that takes no broker out of tolerance.
 * Where a move would, replicas of other topics go the other way.
 */
final class TopicBalancer {
  // Without these limits, a topic that cannot be spread takes quadratic time.
  private static final int MAX_PARTNERS = 8;
  private static final int MAX_OFFERED = 2;
  private static final int MAX_RETURNED = 12;

  /** What a search may do, from the cheapest to the dearest. */
  private enum Effort {
    MOVE,
    REDIRECT,
    EXCHANGE
  }

  private final ClusterModel model;
  private final boolean keepsOrigins;

  /** With {@code keepsOrigins}, only the replicas that the plan moves anyway may move. */
  TopicBalancer(ClusterModel model, boolean keepsOrigins) {
    this.model = model;
    this.keepsOrigins = keepsOrigins;
  }

  /** Returns whether a replica moved. Each step lowers one topic's skew, and raises none. */
  boolean balance(List<Host> hosts) {
    boolean moved = false;
    for (TopicSpread topic : model.topics.values()) {
      for (Host host : hosts) {
        while (topic.isSkewed(host) && improve(topic, host)) {
          moved = true;
        }
      }
    }
    return moved;
  }

  private record Offer(Item item, Host crowded, Host sparse) {}

  private record Partner(Host host, double ofTopic, double ofAll) implements Comparable<Partner> {
    @Override
    public int compareTo(Partner other) {
      return ofTopic == other.ofTopic
          ? Double.compare(ofAll, other.ofAll)
          : Double.compare(ofTopic, other.ofTopic);
    }
  }

  private boolean improve(TopicSpread topic, Host host) {
    int sign = topic.excess(host) > 0 ? 1 : -1;
    PriorityQueue<Partner> partners = new PriorityQueue<>();
    for (Host other : model.open) {
      partners.add(
          new Partner(other, sign * topic.excess(other), sign * other.items.size() / other.share));
    }
    List<Offer> offers = new ArrayList<>();
    for (int found = 0; found < MAX_PARTNERS && !partners.isEmpty(); ) {
      Host other = partners.remove().host;
      if (other != host
          && topic.skewChange(host, other, sign) < 0
          && offers.addAll(sign > 0 ? offers(topic, host, other) : offers(topic, other, host))) {
        found++;
      }
    }
    offers.sort(
        Comparator.comparingDouble(
            offer -> ReplicaBalancer.copied(offer.item, offer.crowded, offer.sparse)));
    for (Effort effort : Effort.values()) {
      if (offers.stream().anyMatch(offer -> exchange(offer, effort))) {
        return true;
      }
    }
    // An idle topic's spread, where it is far off, matters more than the brokers' replica counts.
    for (Offer offer : offers) {
      if (offer.item.weight[DISK] == 0
          && offer.item.weight[TRAFFIC] == 0
          && topic.skewChange(offer.crowded, offer.sparse, 1) < -TopicSpread.SLIGHT) {
        offer.item.move(offer.crowded, offer.sparse);
        return true;
      }
    }
    return false;
  }

  private List<Offer> offers(TopicSpread topic, Host source, Host target) {
    List<Offer> offers = new ArrayList<>();
    for (Item item : topic.items) {
      if (item.hosts.contains(source) && mayMove(item, source, target)) {
        offers.add(new Offer(item, source, target));
      }
    }
    offers.sort(Comparator.comparingLong(offer -> offer.item.original.bytes()));
    return offers.subList(0, Math.min(MAX_OFFERED, offers.size()));
  }

  private boolean exchange(Offer offer, Effort effort) {
    // Copying both ways is not worth it for a single replica that is just out of tolerance.
    if (effort == Effort.EXCHANGE
        && offer.item.weight[DISK] > 0
        && offer.item.topic.skewChange(offer.crowded, offer.sparse, 1) > -TopicSpread.SLIGHT) {
      return false;
    }
    List<Item> returned = new ArrayList<>();
    double[] net = offer.item.weight;
    while (harm(offer, net) > 0) {
      Item back =
          effort == Effort.MOVE || returned.size() == MAX_RETURNED
              ? null
              : bestReturn(offer, net, returned, effort);
      if (back == null) {
        return false;
      }
      returned.add(back);
      net = ReplicaBalancer.minus(net, back.weight);
    }
    offer.item.move(offer.crowded, offer.sparse);
    returned.forEach(item -> item.move(offer.sparse, offer.crowded));
    return true;
  }

  /** Returns the replica that undoes most of the harm, or null if none undoes any. */
  private @Nullable Item bestReturn(Offer offer, double[] net, List<Item> returned, Effort effort) {
    Comparator<Item> preferred =
        Comparator.<Item>comparingDouble(
                item -> item.topic.skewChange(offer.sparse, offer.crowded, 1))
            .thenComparingLong(item -> item.original.bytes())
            .thenComparing(item -> item.id);
    Item best = null;
    double least = harm(offer, net) - ClusterModel.ROUNDING;
    for (Item item : offer.sparse.items) {
      if (item.topic == offer.item.topic
          || (effort == Effort.REDIRECT && item.origins.contains(offer.sparse))) {
        continue;
      }
      double harm = harm(offer, ReplicaBalancer.minus(net, item.weight));
      if ((harm < least || (harm == least && best != null && preferred.compare(item, best) < 0))
          && !returned.contains(item)
          && mayMove(item, offer.sparse, offer.crowded)
          && item.fitsWith(returned, offer.crowded)
          && item.topic.skewChange(offer.sparse, offer.crowded, 1 + item.siblingsIn(returned))
              <= 0) {
        best = item;
        least = harm;
      }
    }
    return best;
  }

  private double harm(Offer offer, double[] shift) {
    double harm = 0;
    for (int d = 0; d < DIMENSIONS; d++) {
      harm += model.harm(offer.crowded, d, -shift[d]) + model.harm(offer.sparse, d, shift[d]);
    }
    return harm;
  }

  private boolean mayMove(Item item, Host source, Host target) {
    return !(keepsOrigins && item.origins.contains(source)) && item.canMove(source, target);
  }
}
