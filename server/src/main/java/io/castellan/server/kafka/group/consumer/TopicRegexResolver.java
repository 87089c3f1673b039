package io.castellan.server.kafka.group.consumer;

import java.util.Collection;
import java.util.function.Predicate;

/**
 * Resolves regular expressions to topic names asynchronously, and reports the result through {@link
 * ConsumerGroup#onRegexesResolved}.
 */
public interface TopicRegexResolver {
  /** Returns whether the expression is syntactically valid. */
  boolean isValid(String regex);

  /**
   * Matches the expressions against all topics.
   *
   * @param regexes resolved in order; those not reached in time are missing from the result
   * @param isTopicAuthorized tests whether the requesting member may describe a topic
   */
  void resolve(String groupId, Collection<String> regexes, Predicate<String> isTopicAuthorized);
}
