package io.castellan.server.amqp.catalog.core;

import io.castellan.server.amqp.catalog.core.NodeView.Contact;
import io.castellan.server.amqp.definition.Definition.Member;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tells a node that is down from a link that is cut, by what all the nodes hear. A node is silent
 * only while nobody hears it. Only time that this node has watched counts, so its own pause makes
 * no suspects.
 */
final class FailureDetector {
  /** How long the nodes' reports may disagree after a change, since each beats once a second. */
  static final long SETTLE_MS = 3000;

  /** How long a link still counts as cut, so that one that flaps does not move leaders. */
  private static final long CUT_MEMORY_MS = 30_000;

  /** A longer time between two views is a pause of this node. */
  private static final long MAX_GAP_MS = 5000;

  /** A run of a node. A restart begins a new silence. */
  private record Run(int id, long incarnation) {
    static Run of(NodeView node) {
      Member member = node.member();
      return new Run(node.id(), member == null ? 0 : Math.abs(member.incarnation()));
    }
  }

  private final Map<Run, Long> silentSinceMs = new HashMap<>();
  private final Map<Set<Integer>, Long> brokenSinceMs = new HashMap<>();
  private final Map<Set<Integer>, Long> cutUntilMs = new HashMap<>();
  private long nowMs;
  private long trustedFromMs;

  FailureDetector(long nowMs) {
    this.nowMs = nowMs;
    this.trustedFromMs = nowMs;
  }

  void observe(Collection<NodeView> nodes, long atMs) {
    if (atMs - nowMs > MAX_GAP_MS) {
      silentSinceMs.clear();
      brokenSinceMs.clear();
      trustedFromMs = atMs + SETTLE_MS;
    }
    nowMs = atMs;
    Set<Run> silent = new HashSet<>();
    Set<Set<Integer>> broken = new HashSet<>();
    for (NodeView node : nodes) {
      if (node.contact() == Contact.STOPPED
          || nodes.stream().noneMatch(other -> other.hears().contains(node.id()))) {
        silent.add(Run.of(node));
      } else if (node.isLive()) {
        nodes.stream()
            .filter(
                other -> other.isUp() && !other.isLegacy() && !other.hears().contains(node.id()))
            .forEach(other -> broken.add(Set.copyOf(List.of(other.id(), node.id()))));
      }
    }
    keep(silentSinceMs, silent);
    keep(brokenSinceMs, broken);
    cutUntilMs.values().removeIf(untilMs -> untilMs < atMs);
    brokenSinceMs.forEach((link, sinceMs) -> {
      if (atMs - sinceMs >= SETTLE_MS) {
        cutUntilMs.put(link, atMs + CUT_MEMORY_MS);
      }
    });
  }

  private <K> void keep(Map<K, Long> sinceMs, Set<K> current) {
    sinceMs.keySet().retainAll(current);
    current.forEach(key -> sinceMs.putIfAbsent(key, nowMs));
  }

  /** Returns false just after a pause of this node, when its view may be old. */
  boolean isCurrent() {
    return nowMs >= trustedFromMs;
  }

  boolean isSilentFor(NodeView node, long durationMs) {
    Long sinceMs = silentSinceMs.get(Run.of(node));
    return sinceMs != null && nowMs - sinceMs >= durationMs;
  }

  /** Returns whether there is reason enough to move a node's leaders. */
  boolean isSuspect(NodeView node) {
    return node.contact() == Contact.STOPPED || isSilentFor(node, SETTLE_MS);
  }

  /** Returns how many running nodes a node cannot reach. */
  long cutLinks(int id) {
    return cutUntilMs.keySet().stream().filter(link -> link.contains(id)).count();
  }
}
