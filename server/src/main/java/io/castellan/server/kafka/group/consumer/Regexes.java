package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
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
 * Keeps a consumer group's subscribed regular expressions resolved. A new expression is resolved
 * immediately. After a metadata change all expressions are refreshed together, at most every few
 * seconds, so that new topics cause a single rebalance. Owned by its group.
 */
final class Regexes {
  /** The minimum time between refreshes caused by metadata changes. */
  private static final int SETTLE_MS = 10_000;

  /**
   * The maximum number of distinct expressions per group. Members normally share one subscription,
   * and each expression costs a scan of all topics and a record of the matches.
   */
  private static final int MAX_COUNT = 200;

  /**
   * The backoff for an expression that timed out even though it was resolved first. Doubles on each
   * timeout.
   */
  private static final int GIVEN_UP_MS = 60_000;

  private final ConsumerTables tables;
  private final Targets targets;
  private final Surroundings around;
  private final String groupId;
  private boolean searching;

  /** The expressions of the last resolution request that have no result yet, in request order. */
  private final Set<String> open = new LinkedHashSet<>();

  /**
   * The expressions that are too slow to resolve, with their backoff. Other expressions are
   * resolved without them.
   */
  private final Map<String, Pause> slow = new HashMap<>();

  private @Nullable ClusterImage seen;
  private long searchedMs;

  private record Pause(long untilMs, long lengthMs) {}

  Regexes(String groupId, ConsumerTables tables, Targets targets, Surroundings around) {
    this.groupId = groupId;
    this.tables = tables;
    this.targets = targets;
    this.around = around;
  }

  /** Returns the error response, or null if a member may subscribe with the expression. */
  @Nullable HeartbeatResult refuse(String regex) {
    Set<String> known = tables.roster.regexes();
    if (regex.isEmpty() || known.contains(regex)) {
      return null;
    }
    if (known.size() >= MAX_COUNT) {
      return HeartbeatResult.refused(
          ErrorCode.INVALID_REGULAR_EXPRESSION,
          "SubscribedTopicRegex is rejected because the group already has the maximum of "
              + known.size()
              + " distinct regular expressions.");
    }
    return around.search().isValid(regex)
        ? null
        : HeartbeatResult.refused(
            ErrorCode.INVALID_REGULAR_EXPRESSION,
            "SubscribedTopicRegex `" + regex + "` is not a valid regular expression.");
  }

  /** Removes resolved expressions that no member subscribes to any more. */
  void prune() {
    Set<String> dropped = new TreeSet<>(tables.regexes.rows().keySet());
    dropped.removeAll(tables.roster.regexes());
    dropped.forEach(tables.regexes::remove);
  }

  /**
   * Starts a resolution if one is due.
   *
   * @param visible tests whether the requesting member may describe a topic
   */
  void update(Predicate<String> visible, long nowMs) {
    Set<String> wanted = tables.roster.regexes();
    if (!slow.isEmpty()) {
      wanted = withoutSlow(wanted, nowMs);
    }
    if (wanted.isEmpty() || searching) {
      return;
    }
    open.retainAll(wanted);
    ClusterImage image = around.cluster().get();
    long agoMs = nowMs - searchedMs;
    if (!open.isEmpty()) {
      // finish these before a full refresh, or they could starve
      search(List.copyOf(open), visible);
    } else if ((image != seen && agoMs >= SETTLE_MS) || agoMs >= around.rules().regexRefreshMs()) {
      seen = image;
      searchedMs = nowMs;
      search(wanted, visible);
    } else if (!tables.regexes.rows().keySet().containsAll(wanted)) {
      Set<String> fresh = new HashSet<>(wanted);
      fresh.removeAll(tables.regexes.rows().keySet());
      search(fresh, visible);
    }
  }

  private Set<String> withoutSlow(Set<String> all, long nowMs) {
    slow.keySet().retainAll(all);
    Set<String> wanted = new LinkedHashSet<>(all);
    slow.forEach(
        (regex, pause) -> {
          if (nowMs < pause.untilMs) {
            wanted.remove(regex);
          } else {
            open.add(regex);
          }
        });
    return wanted;
  }

  private void search(Collection<String> regexes, Predicate<String> visible) {
    searching = true;
    open.clear();
    open.addAll(regexes);
    around.search().search(groupId, List.copyOf(open), visible);
  }

  /**
   * Records which expressions were resolved. The first unresolved one is where the resolution timed
   * out, so it moves to the back or is backed off.
   */
  private void onAnswered(Set<String> answered, long nowMs) {
    open.removeAll(answered);
    slow.keySet().removeAll(answered);
    if (!open.isEmpty()) {
      String first = open.iterator().next();
      open.remove(first);
      if (answered.isEmpty()) {
        Pause before = slow.get(first);
        long pauseMs = before == null ? GIVEN_UP_MS : 2 * before.lengthMs;
        slow.put(first, new Pause(nowMs + pauseMs, pauseMs));
      } else {
        open.add(first);
      }
    }
  }

  /** Returns whether a resolution is in progress. */
  boolean isBusy() {
    return searching;
  }

  /** Returns the operation that applies a result from {@link TopicSearch}. */
  Turn found(Map<String, List<String>> topicsByRegex) {
    return new Turn() {
      @Override
      public void change(long nowMs) {
        searching = false;
        onAnswered(topicsByRegex.keySet(), nowMs);
        topicsByRegex.forEach(
            (regex, topics) -> {
              FoundTopics before = tables.regexes.get(regex);
              boolean news = before == null || !before.topics().equals(topics);
              if (news && tables.roster.regexes().contains(regex)) {
                tables.regexes.put(regex, new FoundTopics(topics, nowMs));
                targets.onChange();
              }
            });
      }

      @Override
      public void refuse(ErrorCode error, Effects out) {
        open.addAll(topicsByRegex.keySet());
        targets.onUndone();
      }
    };
  }
}
