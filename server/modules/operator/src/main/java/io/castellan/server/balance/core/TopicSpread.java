package io.castellan.server.balance.core;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.List;

/** A topic's replicas on each broker while the assignment is being planned. */
final class TopicSpread {
  /** How far a broker may be from its share of the topic: the larger of a count and a fraction. */
  private static final double TOLERATED_REPLICAS = 1.45;

  private static final double TOLERATED_FRACTION = 0.1;

  /** This many are never too many. Parting every pair would copy a tenth of a large cluster. */
  private static final int FEW = 2;

  /** The skew of one replica too many on one broker, and one too few on another. */
  static final double SLIGHT = 2;

  final List<Item> items = new ArrayList<>();

  /** By the host's index. */
  final int[] replicas;

  /** The replicas that are due to a host whose share is 1. */
  double perShare;

  TopicSpread(int hosts) {
    replicas = new int[hosts];
  }

  double excess(Host host) {
    return replicas[host.index] - perShare * host.share;
  }

  boolean isSkewed(Host host) {
    return skew(host, 0) > 0;
  }

  /** Returns whether a host is more than one replica out of tolerance. */
  boolean isFarOff(Host host) {
    return skew(host, 0) > 1;
  }

  /** Returns by how much moving some replicas would raise the topic's skew. */
  double skewChange(Host source, Host target, int count) {
    return skew(source, -count) - skew(source, 0) + skew(target, count) - skew(target, 0);
  }

  /** Returns the square of the replicas by which a host would be out of tolerance. */
  private double skew(Host host, int change) {
    double due = perShare * host.share;
    int count = replicas[host.index] + change;
    if (count <= FEW && due - count <= TOLERATED_REPLICAS) {
      return 0;
    }
    double tolerance = Math.max(TOLERATED_REPLICAS, TOLERATED_FRACTION * due);
    double beyond =
        Math.max(
            Math.ceil(due - tolerance) - count, count - Math.max(FEW, Math.floor(due + tolerance)));
    return beyond > 0 ? beyond * beyond : 0;
  }
}
