package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps track of the topics that match a consumer group's subscribed regular expressions. A new
 * expression is matched immediately. After a metadata change all expressions are matched again
 * together, at most every few seconds, so that new topics cause a single rebalance. Owned by its
 * group.
 */
final class RegexSubscriptionRefresher {
  /**
   * The minimum time between two re-evaluations of the subscribed regular expressions that are
   * triggered by metadata changes.
   */
  private static final int METADATA_CHANGE_DELAY_MS = 10_000;

  /**
   * The maximum number of distinct subscribed regular expressions per group. Members normally share
   * one subscription. Each expression requires a scan of all topics and a log record that lists the
   * matches.
   */
  private static final int MAX_REGEXES = 200;

  /**
   * How long to wait before retrying a subscribed regular expression that is too slow to match
   * against all topic names within the time limit. The wait doubles after each further timeout.
   */
  private static final int INITIAL_BACKOFF_MS = 60_000;

  private final ConsumerGroup group;
  private boolean resolving;

  /**
   * The regular expressions that were last submitted for matching against topic names and have no
   * result yet, in the order submitted.
   */
  private final Set<String> unresolved = new LinkedHashSet<>();

  /**
   * The regular expressions that timed out while being matched against topic names, each with its
   * retry backoff. They are skipped during the backoff, so that they do not hold up the other
   * expressions.
   */
  private final Map<String, Backoff> backoffs = new HashMap<>();

  /** Weak, because a group without heartbeats or expressions would keep an old image in memory. */
  private WeakReference<ClusterImage> lastImage = new WeakReference<>(null);

  private long lastRefreshMs;

  private record Backoff(long untilMs, long lengthMs) {}

  RegexSubscriptionRefresher(ConsumerGroup group) {
    this.group = group;
  }

  /** Checks that a member may subscribe with the regular expression; null means unchanged. */
  void validate(@Nullable String regex) throws GroupException {
    Set<String> subscribed = group.index.regexes();
    if (regex == null || regex.isEmpty() || subscribed.contains(regex)) {
      return;
    }
    if (subscribed.size() >= MAX_REGEXES) {
      throw new GroupException(
          ErrorCode.INVALID_REGULAR_EXPRESSION,
          "SubscribedTopicRegex is rejected because the group already has the maximum of "
              + subscribed.size()
              + " distinct regular expressions.");
    }
    String error = group.context.regexResolver().validationError(regex);
    if (error != null) {
      throw new GroupException(
          ErrorCode.INVALID_REGULAR_EXPRESSION,
          "SubscribedTopicRegex `" + regex + "` is not a valid regular expression: " + error + ".");
    }
  }

  /**
   * Removes the stored topic matches of regular expressions that no member subscribes to any more.
   */
  void removeUnused() {
    Set<String> unused = new TreeSet<>(group.resolvedRegexes.rows().keySet());
    unused.removeAll(group.index.regexes());
    unused.forEach(group.resolvedRegexes::remove);
  }

  /**
   * Starts matching the subscribed regular expressions against the topic names, if that is due.
   *
   * @param isTopicAuthorized tests whether the requesting member may describe a topic
   */
  void maybeResolve(Predicate<String> isTopicAuthorized, long nowMs) {
    Set<String> subscribed = group.index.regexes();
    if (!backoffs.isEmpty()) {
      subscribed = withoutBackedOff(subscribed, nowMs);
    }
    if (subscribed.isEmpty() || resolving) {
      return;
    }
    unresolved.retainAll(subscribed);
    ClusterImage image = group.image();
    long sinceRefreshMs = nowMs - lastRefreshMs;
    if (!unresolved.isEmpty()) {
      // Resume with the regular expressions that the previous attempt had no time for. If every
      // attempt started from the first expression, the last ones might never be resolved.
      resolve(List.copyOf(unresolved), isTopicAuthorized);
    } else if ((!lastImage.refersTo(image) && sinceRefreshMs >= METADATA_CHANGE_DELAY_MS)
        || sinceRefreshMs >= group.context.options().regexRefreshMs()) {
      lastImage = new WeakReference<>(image);
      lastRefreshMs = nowMs;
      resolve(subscribed, isTopicAuthorized);
    } else if (!group.resolvedRegexes.rows().keySet().containsAll(subscribed)) {
      Set<String> newRegexes = new HashSet<>(subscribed);
      newRegexes.removeAll(group.resolvedRegexes.rows().keySet());
      resolve(newRegexes, isTopicAuthorized);
    }
  }

  private Set<String> withoutBackedOff(Set<String> all, long nowMs) {
    backoffs.keySet().retainAll(all);
    Set<String> remaining = new LinkedHashSet<>(all);
    backoffs.forEach((regex, backoff) -> {
      if (nowMs < backoff.untilMs) {
        remaining.remove(regex);
      } else {
        unresolved.add(regex);
      }
    });
    return remaining;
  }

  private void resolve(Collection<String> regexes, Predicate<String> isTopicAuthorized) {
    resolving = true;
    unresolved.clear();
    unresolved.addAll(regexes);
    group.context.regexResolver().resolve(group.id(), List.copyOf(unresolved), isTopicAuthorized);
  }

  /**
   * Records which subscribed regular expressions were fully matched before the time limit expired.
   * The expression that was interrupted moves to the back of the queue. If that expression used up
   * the whole time limit alone, it is retried only after a backoff.
   */
  private void onResolved(Set<String> resolved, long nowMs) {
    unresolved.removeAll(resolved);
    backoffs.keySet().removeAll(resolved);
    if (!unresolved.isEmpty()) {
      String first = unresolved.iterator().next();
      unresolved.remove(first);
      if (resolved.isEmpty()) {
        Backoff before = backoffs.get(first);
        long backoffMs = before == null ? INITIAL_BACKOFF_MS : 2 * before.lengthMs;
        backoffs.put(first, new Backoff(nowMs + backoffMs, backoffMs));
      } else {
        unresolved.add(first);
      }
    }
  }

  /** Returns whether regular expressions are currently being matched against the topic names. */
  boolean isResolving() {
    return resolving;
  }

  /**
   * Returns a group operation that stores the topics that {@link TopicRegexResolver} matched for
   * each regular expression.
   */
  GroupCoordinatorOperation resultOperation(Map<String, List<String>> topicsByRegex) {
    return new GroupCoordinatorOperation() {
      @Override
      public void apply(long nowMs) {
        resolving = false;
        onResolved(topicsByRegex.keySet(), nowMs);
        topicsByRegex.forEach((regex, topics) -> {
          ResolvedRegularExpression before = group.resolvedRegexes.get(regex);
          boolean changed = before == null || !before.topics().equals(topics);
          if (changed
              && group.index.regexes().contains(regex)
              && group.shardHandle.admitsMembers(HeapSize.of(topics) - HeapSize.of(before))) {
            group.resolvedRegexes.put(regex, new ResolvedRegularExpression(topics, nowMs));
            if (before != null || !topics.isEmpty()) {
              group.targetAssigner.onChange();
            }
          }
        });
      }

      @Override
      public void reject(ErrorCode error, CoordinatorResult out) {
        unresolved.addAll(topicsByRegex.keySet());
        group.targetAssigner.onRollback();
      }
    };
  }
}
