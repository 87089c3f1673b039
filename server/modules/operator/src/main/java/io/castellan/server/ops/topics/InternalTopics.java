package io.castellan.server.ops.topics;

import io.castellan.server.ops.LocalServerStatusProvider;
import java.util.Set;

/** The names of the topics in which the servers keep their own state. */
public final class InternalTopics {
  private static final Set<String> COORDINATORS =
      Set.of("__consumer_offsets", "__transaction_state", "__share_group_state");
  private static final Set<String> OTHERS =
      Set.of("__remote_log_metadata", "__amqp_definitions", "__amqp_classic", "__amqp_quorum");

  private InternalTopics() {}

  /** Returns whether a name is that of a topic of the brokers, or the registry's default. */
  public static boolean contains(String topic) {
    return isBrokers(topic) || topic.equals("_schemas");
  }

  /** Also knows the name that this node gives the registry's topic. */
  public static boolean contains(LocalServerStatusProvider servers, String topic) {
    return contains(topic) || topic.equals(servers.registryTopic());
  }

  public static boolean isBrokers(String topic) {
    return isCoordinators(topic) || OTHERS.contains(topic);
  }

  /** Returns whether a topic holds the records of a coordinator. */
  public static boolean isCoordinators(String topic) {
    return COORDINATORS.contains(topic);
  }
}
