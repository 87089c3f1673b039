package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.group.consumer.TopicRegexResolver;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.regex.CostLimitedRegex;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves regex subscriptions to topic names. Expressions are compiled one at a time to bound
 * memory, and matched in time slices so that other tasks on the executor are not starved. If the
 * time limit expires, only the results of the fully matched expressions are returned, and the group
 * requests the others again.
 */
final class RegexSubscriptionResolver implements TopicRegexResolver {
  private static final Logger log = LoggerFactory.getLogger(RegexSubscriptionResolver.class);
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long BUDGET_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Regex matching runs as a series of short tasks under a total time limit, and each task counts
   * at most this long towards that limit. A task that takes longer was probably paused, for example
   * by garbage collection.
   */
  private static final long MAX_CHARGED_SLICE_NANOS = 10 * SLICE_NANOS;

  private final Executor executor;
  private final Supplier<ClusterImage> cluster;
  private final ResultCallback callback;
  private final LongSupplier nanoClock;

  /** Delivers the topics that match a group's regular expressions to that group. */
  interface ResultCallback {
    /**
     * Receives the topics that match a group's regular expressions.
     *
     * @param topics the sorted matching topics by expression; an expression is absent if the time
     *     limit expired before it was fully matched
     */
    void accept(String groupId, Map<String, List<String>> topics);
  }

  RegexSubscriptionResolver(
      Executor executor,
      Supplier<ClusterImage> cluster,
      ResultCallback callback,
      LongSupplier nanoClock) {
    this.executor = executor;
    this.cluster = cluster;
    this.callback = callback;
    this.nanoClock = nanoClock;
  }

  @Override
  public @Nullable String validationError(String regex) {
    return CostLimitedRegex.validationError(regex);
  }

  @Override
  public void resolve(String groupId, Collection<String> regexes, Predicate<String> isVisible) {
    executor.execute(() -> new Search(groupId, regexes, isVisible).runSlice());
  }

  /**
   * The progress of matching one group's regular expressions against all topic names. Runs on the
   * executor.
   */
  private final class Search {
    private final String groupId;
    private final Predicate<String> isVisible;
    private final List<String> names = new ArrayList<>(cluster.get().topics().keySet());
    private final Iterator<String> regexes;
    private final Map<String, List<String>> topics = new HashMap<>();
    private long spentNanos;

    /**
     * The subscription regex that is being matched against the topic names, or null if matching has
     * not started.
     */
    private @Nullable String regex;

    private @Nullable CostLimitedRegex pattern;

    /** The topics that have matched the current subscription regex so far. */
    private List<String> matching = List.of();

    /** The index of the next topic name to match against the current subscription regex. */
    private int nextTopicIndex;

    Search(String groupId, Collection<String> regexes, Predicate<String> isVisible) {
      this.groupId = groupId;
      this.regexes = regexes.iterator();
      this.isVisible = isVisible;
      names.sort(null);
    }

    void runSlice() {
      long startNanos = nanoClock.getAsLong();
      long nanos = 0;
      boolean more = step();
      while (more && nanos < SLICE_NANOS) {
        more = step();
        nanos = nanoClock.getAsLong() - startNanos;
      }
      spentNanos += Math.min(nanos, MAX_CHARGED_SLICE_NANOS);
      if (more && spentNanos < BUDGET_NANOS) {
        executor.execute(this::runSlice);
        return;
      }
      if (more) {
        log.warn(
            "Matching a consumer group's subscription regex against the topic names took too long"
                + " and will be retried. Simplify the regex if this repeats group={} regex={}"
                + " finishedRegexes={} topicCount={} elapsedMs={}",
            groupId,
            regex,
            topics.size(),
            names.size(),
            TimeUnit.NANOSECONDS.toMillis(spentNanos));
      }
      callback.accept(groupId, topics);
    }

    /**
     * Matches one topic name against the current regex, or advances to the next regex. Returns
     * false when all regexes have been matched against all topics.
     */
    private boolean step() {
      CostLimitedRegex currentPattern = pattern;
      if (currentPattern != null && nextTopicIndex < names.size()) {
        String topic = names.get(nextTopicIndex++);
        if (currentPattern.matches(topic) && isVisible.test(topic)) {
          matching.add(topic);
        }
        return true;
      }
      if (regex != null) {
        topics.put(regex, matching);
      }
      if (!regexes.hasNext()) {
        return false;
      }
      regex = regexes.next();
      matching = new ArrayList<>();
      // compile() returns null for an invalid regex. That can happen here if another broker
      // accepted a subscription that this broker would reject.
      pattern = CostLimitedRegex.compile(regex);
      nextTopicIndex = 0;
      return true;
    }
  }
}
