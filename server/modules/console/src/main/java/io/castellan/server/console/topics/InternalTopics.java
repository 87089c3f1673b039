package io.castellan.server.console.topics;

import io.castellan.server.console.common.ConsoleException;
import java.util.Set;

/**
 * The topics in which Kafka's coordinators and tiered storage keep their state. Brokers accept
 * requests to delete them or to add partitions, but either loses that state, so the console offers
 * neither.
 */
public final class InternalTopics {
  private static final Set<String> COORDINATORS =
      Set.of("__consumer_offsets", "__transaction_state", "__share_group_state");

  private InternalTopics() {}

  /** Returns whether a topic is one of Kafka's internal topics. */
  public static boolean contains(String topic) {
    return isCoordinators(topic) || topic.equals("__remote_log_metadata");
  }

  /** Returns whether a topic holds the records of a coordinator. */
  public static boolean isCoordinators(String topic) {
    return COORDINATORS.contains(topic);
  }

  /**
   * Throws a 400 failure if the topic is internal.
   *
   * @param attempt what was attempted, to follow "Cannot" and precede the topic's name
   */
  static void reject(String topic, String attempt) {
    if (contains(topic)) {
      throw ConsoleException.badRequest(
          "Cannot %s internal topic %s: the brokers would lose the state that they store in it. If you intend that, use kafka-topics.sh."
              .formatted(attempt, topic));
    }
  }
}
