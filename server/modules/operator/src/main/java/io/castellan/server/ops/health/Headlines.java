package io.castellan.server.ops.health;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import java.util.List;

/** A cluster's health in one sentence. */
public final class Headlines {
  private Headlines() {}

  /** Returns one sentence about a list of problems that is not empty. */
  public static String of(List<ClusterProblem> problems) {
    int others = problems.size() - 1;
    return problems.get(0).summary()
        + switch (others) {
          case 0 -> ".";
          case 1 -> ", and there is 1 more problem.";
          default -> ", and there are " + count(others, "more problem") + ".";
        };
  }

  /** Describes an AMQP cluster that has no problems. */
  public static String healthy(AmqpHealth amqp) {
    return "AMQP is healthy: " + all(amqp.nodes().size(), "node") + " running without alarms.";
  }

  /** Describes a cluster that has no problems. */
  public static String healthy(ClusterHealthSnapshot snapshot) {
    ClusterHealthSnapshot.KafkaState kafka = snapshot.kafka();
    EnsembleHealth ensemble = snapshot.ensemble();
    if (kafka == null) {
      int servers = ensemble == null ? 0 : ensemble.members().size();
      return "ZooKeeper is healthy: " + all(servers, "server") + " serving clients.";
    }
    int partitions =
        kafka.metadata().topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    return "The cluster is healthy: "
        + all(kafka.brokers().size(), "broker")
        + " up and "
        + (partitions == 0
            ? "ready for the first topic."
            : all(partitions, "partition") + " in sync.");
  }

  /**
   * Returns the start of a status sentence, such as {@code both brokers are} or {@code all 3
   * brokers are}.
   */
  private static String all(int number, String noun) {
    return switch (number) {
      case 1 -> "the " + noun + " is";
      case 2 -> "both " + noun + "s are";
      default -> "all " + count(number, noun) + " are";
    };
  }
}
