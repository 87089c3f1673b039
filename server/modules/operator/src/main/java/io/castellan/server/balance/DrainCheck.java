package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.logs.LogCluster;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds what keeps brokers from being emptied or switched off. */
final class DrainCheck {
  private final ClusterClient client;
  private final LoadSnapshot snapshot;
  private final Set<Integer> brokers;

  DrainCheck(ClusterClient client, LoadSnapshot snapshot, Set<Integer> brokers) {
    this.client = client;
    this.snapshot = snapshot;
    this.brokers = brokers;
  }

  /**
   * Returns why no plan can empty the brokers, or null.
   *
   * @param leaving these brokers, and those that were drained earlier
   */
  @Nullable String obstacle(Set<Integer> leaving) {
    ClusterLoad cluster = snapshot.load();
    Optional<PartitionId> leaderless = leaderless();
    if (leaderless.isPresent()) {
      return leaderless.get()
          + " has no leader to copy from. Start a broker that has an in-sync replica, or delete the topic.";
    }
    long amqpNodes =
        cluster.brokers().values().stream()
            .filter(
                broker -> broker.open() && !leaving.contains(broker.id()) && hasAmqp(broker.id()))
            .count();
    if (amqpNodes < LogCluster.MIN_PRIVATE_HOSTS
        && brokers.stream().anyMatch(id -> hasAmqp(id) || mayHideAmqp(id))) {
      return "AMQP's replicas need %d nodes, but the drain would leave %d. Add a node with AMQP first."
          .formatted(LogCluster.MIN_PRIVATE_HOSTS, amqpNodes);
    }
    return hiddenTopic();
  }

  /**
   * Returns whether the nodes can be switched off, and gives the advice for each.
   *
   * @throws PlanException if they still have replicas
   */
  boolean canSwitchOff(Consumer<String> advice) {
    String remainder = remainder();
    if (remainder != null) {
      throw new PlanException(
          remainder
              + " Do not switch it off before "
              + BalanceGoal.drain(brokers).command()
              + " --execute has completed.");
    }
    Set<Integer> voters = QuorumProbe.voters(client);
    for (int id : brokers) {
      String empty =
          "Broker "
              + id
              + (snapshot.load().brokers().containsKey(id) ? "" : " is not running,")
              + " has no replicas, ";
      if (voters == null) {
        advice.accept(
            empty
                + "and can be switched off. If its node also runs a ZooKeeper server, remove that from the ensemble first.");
      } else if (voters.contains(id)) {
        advice.accept(
            empty
                + "but do not switch it off: it is a voter of the KRaft quorum. Take it out of the quorum first, or keep it as a controller.");
      } else {
        advice.accept(
            empty
                + "and can be switched off. Then remove its registration with kafka-cluster.sh unregister --id "
                + id
                + ".");
      }
      if (mayHideAmqp(id)) {
        advice.accept(
            "If it failed before its drain was complete, keep its disk until all AMQP queues have their replicas on other nodes.");
      }
    }
    return voters == null || Collections.disjoint(voters, brokers);
  }

  /** Fails for an id that may be mistyped, since the broker that was meant would pass for empty. */
  void requireKnown() {
    Set<Integer> known = snapshot.load().shares().keySet();
    for (int id : brokers) {
      if (!known.contains(id) && kafkaReplicas(id) == 0 && !mayHideAmqp(id) && !wasDrained(id)) {
        throw new PlanException(
            "Broker "
                + id
                + " is not running, has no replicas and was not drained. If the id is right, add --if-exists.");
      }
    }
  }

  /** Returns what the brokers still have, or null if they are empty. */
  private @Nullable String remainder() {
    for (int id : brokers) {
      long replicas = kafkaReplicas(id);
      if (replicas > 0) {
        return "Broker " + id + " still has " + count(replicas, "replica") + ".";
      } else if (hasAmqp(id)) {
        return "Broker " + id + " still has AMQP's replicas.";
      } else if (mayHideAmqp(id) && !wasDrained(id)) {
        return "Broker "
            + id
            + " is down or has an offline directory, and may have AMQP's replicas.";
      }
    }
    return hiddenTopic();
  }

  /** Returns what keeps a drain from ending once its moves are complete, or null. */
  @Nullable String lateObstacle(Set<Integer> liveAtStart) {
    for (int id : brokers) {
      if (liveAtStart.contains(id)
          && !snapshot.load().brokers().containsKey(id)
          && snapshot.hasAmqp()) {
        return "broker " + id + " is down, and may have AMQP's replicas";
      }
    }
    return leaderless().map(id -> id + " has no leader").orElse(null);
  }

  private Optional<PartitionId> leaderless() {
    return snapshot.load().partitions().entrySet().stream()
        .filter(each ->
            each.getValue().leader() < 0
                && !Collections.disjoint(brokers, each.getValue().replicas()))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private boolean wasDrained(int broker) {
    BalanceState state = BalanceState.fetch(client);
    BalanceGoal unfinished = state.unfinished();
    return state.drained().contains(broker)
        && (unfinished == null || !unfinished.brokers().contains(broker));
  }

  long kafkaReplicas(int broker) {
    return snapshot.load().partitions().values().stream()
            .filter(partition -> partition.replicas().contains(broker))
            .count()
        + snapshot.ongoing().values().stream()
            .filter(move -> move.removing().contains(broker))
            .count();
  }

  private boolean mayHideAmqp(int broker) {
    return !snapshot.listsAllLogs(broker) && snapshot.hasAmqp();
  }

  boolean hasAmqp(int broker) {
    return snapshot.topicsOn(broker).anyMatch(LogCluster::isPrivate);
  }

  private @Nullable String hiddenTopic() {
    return hidesTopics()
        ? "The cluster's ACLs hide some topics from this user, so their replicas would stay behind."
        : null;
  }

  /** A broker that is down cannot list its logs, so it may have any topic that another has. */
  boolean hidesTopics() {
    Set<Integer> live = snapshot.load().brokers().keySet();
    Set<String> unlisted =
        (live.containsAll(brokers) ? brokers : live)
            .stream()
                .flatMap(snapshot::topicsOn)
                .filter(topic -> !LogCluster.isPrivate(topic))
                .collect(Collectors.toCollection(TreeSet::new));
    snapshot.load().partitions().keySet().forEach(id -> unlisted.remove(id.topic()));
    return client.metadata(unlisted).topics().stream()
        .anyMatch(topic -> topic.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code());
  }
}
