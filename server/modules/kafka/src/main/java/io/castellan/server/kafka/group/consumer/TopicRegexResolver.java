package io.castellan.server.kafka.group.consumer;

import java.util.Collection;
import java.util.function.Predicate;

/**
 * Resolves regular expressions to topic names asynchronously, and reports the result through {@link
 * ConsumerGroup#onRegexesResolved}.
 */
public interface TopicRegexResolver {
  /** Returns whether the regular expression is syntactically valid. */
  boolean isValid(String regex);

  /**
   * Matches the regular expressions against all topics.
   *
   * @param regexes the expressions, which are matched in order; any that are left when the time
   *     limit expires are missing from the result
   * @param isTopicAuthorized tests whether the requesting member may describe a topic
   */
  void resolve(String groupId, Collection<String> regexes, Predicate<String> isTopicAuthorized);
}
