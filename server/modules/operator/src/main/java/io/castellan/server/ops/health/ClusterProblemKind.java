package io.castellan.server.ops.health;

import java.util.Locale;

/** The kinds of problems that are detected. Causes are listed before their effects. */
public enum ClusterProblemKind {
  NO_QUORUM("Ensemble without a quorum"),
  KAFKA_UNREACHABLE("Kafka unreachable"),
  NO_CONTROLLER("No controller"),
  BROKER_DOWN("Broker down"),
  BROKER_UNREACHABLE("Broker unreachable or slow"),
  LINK_DOWN("Broken link between nodes"),
  STALE_METADATA("Broker with stale metadata"),
  LOG_DIR_OFFLINE("Offline log directory"),
  LOG_DIR_FILLING("Filling log directory"),
  STATE_FILLING("Heap filling with client state"),
  TIERED_STORAGE_FAILING("Tiered storage failing"),
  OFFLINE_PARTITIONS("Partitions without a leader"),
  UNDER_MIN_ISR("Partitions under min ISR"),
  ENSEMBLE_MEMBER_DOWN("Ensemble member down"),
  VOTER_BEHIND("Voter behind"),
  UNDER_REPLICATED("Under-replicated partitions"),
  UNREPLICATED_INTERNAL_TOPIC("Internal topic with one replica"),
  HANGING_TRANSACTIONS("Hanging transactions"),
  HIGH_LAG("Lag above its threshold"),
  GROWING_LAG("Growing lag"),
  AMQP_UNREACHABLE("AMQP unreachable"),
  AMQP_NODE_DOWN("AMQP node down"),
  AMQP_ALARM("Memory or disk alarm"),
  QUEUES_UNAVAILABLE("Unavailable queues"),
  SHOVELS_TERMINATED("Terminated shovels"),
  SHOVELS_STUCK("Stuck shovels");

  private final String label;

  ClusterProblemKind(String label) {
    this.label = label;
  }

  /** Returns the human-readable name of this kind of problem. */
  public String label() {
    return label;
  }

  /** Returns the name that config files and problem ids use, such as {@code broker_down}. */
  public String configName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns whether it can fire an alert. The console has no AMQP credentials of its own. */
  public boolean canAlert() {
    return compareTo(AMQP_UNREACHABLE) < 0;
  }

  /**
   * Returns whether a problem of this kind is reported separately for each consumer group, with the
   * group id as its subject.
   */
  public boolean isPerGroup() {
    return this == HIGH_LAG || this == GROWING_LAG;
  }
}
