package io.castellan.server.kafka.group.consumer;

import java.util.Collection;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Resolves regular expressions to topic names asynchronously, and reports the result through {@link
 * ConsumerGroup#onRegexesResolved}.
 */
public interface TopicRegexResolver {
  /** Returns why the regular expression cannot be used, or null if it can. */
  @Nullable String validationError(String regex);

  /**
   * Matches the regular expressions against all topics.
   *
   * @param regexes the expressions, which are matched in order; any that are left when the time
   *     limit expires are missing from the result
   * @param isTopicAuthorized tests whether the requesting member may describe a topic
   */
  void resolve(String groupId, Collection<String> regexes, Predicate<String> isTopicAuthorized);
}
