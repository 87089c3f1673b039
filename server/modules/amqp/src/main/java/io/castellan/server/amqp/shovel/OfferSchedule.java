package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.BasicMethod.Publish;
import io.castellan.server.config.RetryBackoff;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of its messages a shovel offers to the destination, and when. Messages are known by
 * ascending ids. Not thread-safe.
 *
 * <p>A nack does not say which queue is full, so refusals are tracked by route: the exchange and
 * the routing key. Messages wait behind a refused one of their route, which keeps their order while
 * a full queue drains. But a route can lead to several queues, so once it is stuck, they follow
 * each refusal of the oldest. The full queue then refuses them too, and the others take them.
 */
final class OfferSchedule {
  /** A route is stuck when its oldest message has been refused for this long. */
  static final long STUCK_MS = 3000;

  private static final RetryBackoff BACKOFF = new RetryBackoff(20, 1000);

  /**
   * Each retry repeats the message in those of its queues that have room. So up to this many routes
   * share the rate of one, and any number the rate of this many.
   */
  private static final int SHARING_ROUTES = 30;

  /** The refused messages of one route, and those behind them. Never empty. */
  private static final class HeldRoute {
    final Publish route;
    final long createdBy;
    final NavigableSet<Long> ids = new TreeSet<>();

    /** The messages after this one have not been offered. */
    long lastOffered;

    /** The message that was last chosen to be tried out of turn. */
    long probe;

    int window = 1;
    int refusals;
    long refusedSinceMs;
    long dueMs;
    boolean closesChannel;

    HeldRoute(Publish route, long createdBy) {
      this.route = route;
      this.createdBy = createdBy;
    }
  }

  /** Invariant: a message is here, and in {@link #ready} or held, until it is confirmed. */
  private final Map<Long, Publish> routes = new HashMap<>();

  private final NavigableSet<Long> ready = new TreeSet<>();
  private final Map<Publish, HeldRoute> held = new HashMap<>();
  private final NavigableSet<HeldRoute> byDue =
      new TreeSet<>(
          Comparator.<HeldRoute>comparingLong(each -> each.dueMs)
              .thenComparingLong(each -> each.createdBy));

  /** The last refusal of each stuck route. */
  private final Map<Publish, String> stuck = new LinkedHashMap<>();

  private int window = Integer.MAX_VALUE;

  void add(long id, Publish route) {
    routes.put(id, route);
    ready.add(id);
  }

  /**
   * Returns the next messages that need not wait, in order. Report their outcome before another
   * call.
   */
  List<Long> nextReady() {
    List<Long> offer = new ArrayList<>();
    for (Iterator<Long> ids = ready.iterator(); ids.hasNext() && offer.size() < window; ) {
      long id = ids.next();
      HeldRoute route = held.get(routes.get(id));
      // Invariant: only a refusal of the oldest lets others overtake, or they would take its room.
      if (route != null && !(stuck.containsKey(route.route) && route.ids.contains(id))) {
        route.ids.add(id);
        ids.remove();
      } else if (route != null && route.closesChannel) {
        // Alone, because a closed channel drops the confirms of the others.
        return offer.isEmpty() ? List.of(id) : offer;
      } else {
        offer.add(id);
      }
    }
    return offer;
  }

  /** Returns the oldest messages of a route whose retry is due, or none. */
  List<Long> nextRetry(long nowMs) {
    return retryInMs(nowMs) > 0
        ? List.of()
        : byDue.first().ids.stream().limit(byDue.first().window).toList();
  }

  long retryInMs(long nowMs) {
    return byDue.isEmpty() ? Long.MAX_VALUE : Math.max(0, byDue.first().dueMs - nowMs);
  }

  void onConfirmed(long id, long nowMs) {
    ready.remove(id);
    window += window < Integer.MAX_VALUE ? 1 : 0;
    HeldRoute route = held.get(routes.remove(id));
    if (route == null) {
      return;
    }
    boolean oldest = route.ids.first() == id;
    route.ids.remove(id);
    route.closesChannel = false;
    if (oldest) {
      route.refusals = 0;
      route.window++;
      schedule(route, nowMs);
      if (stuck.remove(route.route) != null) {
        // The next route may have waited for the same queue.
        byDue.stream()
            .filter(next -> next.dueMs > nowMs)
            .findFirst()
            .ifPresent(next -> schedule(next, nowMs));
      }
    } else if (id == route.probe) {
      probe(route);
    }
  }

  /**
   * Holds a message back. Report an offer's confirms first, and then its refusals in order.
   *
   * @param error why the destination closed the channel, or null for a nack
   */
  void onRefused(long id, @Nullable String error, long nowMs) {
    ready.remove(id);
    HeldRoute route =
        held.computeIfAbsent(requireNonNull(routes.get(id)), key -> new HeldRoute(key, id));
    route.ids.add(id);
    route.lastOffered = Math.max(route.lastOffered, id);
    if (route.ids.first() != id) {
      route.closesChannel = error != null;
      return;
    }
    route.window = 1;
    if (route.refusals++ == 0) {
      route.refusedSinceMs = nowMs;
      route.closesChannel = error != null;
    } else if (nowMs - route.refusedSinceMs >= STUCK_MS) {
      stuck.put(route.route, error != null ? error : describeNack(route.route));
    }
    int slowdown = Math.max(Math.min(held.size(), SHARING_ROUTES), held.size() / SHARING_ROUTES);
    schedule(route, nowMs + BACKOFF.delayMs(route.refusals) * slowdown);
    // The default exchange has one queue for a key, so a nack there holds for all messages.
    if (stuck.containsKey(route.route) && (error != null || !route.route.exchange().isEmpty())) {
      ready.addAll(route.ids.tailSet(route.lastOffered, false));
      probe(route);
    }
  }

  private static String describeNack(Publish route) {
    return "the destination rejects messages for exchange '%s' with routing key '%s', as it does when a queue is at its length limit"
        .formatted(route.exchange(), route.routingKey());
  }

  /**
   * Tries the later messages in turn, because another queue than the oldest's may have refused
   * them.
   */
  private void probe(HeldRoute route) {
    long oldest = route.ids.first();
    Long next =
        route.ids.higher(route.probe < route.ids.last() ? Math.max(oldest, route.probe) : oldest);
    if (next != null) {
      route.probe = next;
      ready.add(next);
    }
  }

  private void schedule(HeldRoute route, long dueMs) {
    byDue.remove(route);
    route.dueMs = dueMs;
    if (route.ids.isEmpty()) {
      held.remove(route.route);
    } else {
      byDue.add(route);
    }
  }

  /**
   * Says that a message got no answer. It may have arrived, and would again at every attempt with
   * the one that caused the failure. So offers start again at one message, and double.
   */
  void onUnanswered(long id) {
    window = 1;
    HeldRoute route = held.get(routes.get(id));
    if (route != null) {
      route.window = 1;
    }
  }

  boolean contains(long id) {
    return routes.containsKey(id);
  }

  int readyCount() {
    return ready.size();
  }

  boolean hasRefused() {
    return !held.isEmpty();
  }

  /** Returns why the first stuck route is, or null. */
  @Nullable String stuckReason() {
    return stuck.isEmpty() ? null : stuck.values().iterator().next();
  }

  /** Forgets all messages. */
  void clear() {
    routes.clear();
    ready.clear();
    held.clear();
    byDue.clear();
    stuck.clear();
  }
}
