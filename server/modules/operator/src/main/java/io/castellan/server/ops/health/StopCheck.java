package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.failure.OperationException;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopSurvey;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.Visibility;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies the {@link StopRule} to a cluster from outside. Whatever it cannot see is a refusal. */
public final class StopCheck {
  /** What would stop. */
  public enum Scope {
    /** A broker or controller, and whichever ZooKeeper server shares its process or machine. */
    NODE,
    BROKER,
    ZOOKEEPER
  }

  private final HealthTarget target;
  private final Scope scope;
  private final int id;

  public StopCheck(HealthTarget target, Scope scope, int id) {
    this.target = target;
    this.scope = scope;
    this.id = id;
  }

  public StopVerdict run() throws InterruptedException {
    ClusterClient cluster = target.kafka();
    try {
      if (cluster == null) {
        if (scope != Scope.ZOOKEEPER || target.zooKeeper() == null) {
          throw new ConfigException(
              "Name the brokers too, with --profile or --bootstrap-server. Without them, --can-stop takes only zookeeper:ID, with --zookeeper");
        }
        return checkEnsemble(null);
      }
      try (var kafka = new KafkaClusterClient(cluster.copy())) {
        return check(new BrokerSurveyor().survey(kafka, kafka.allMetadata(), true));
      }
    } catch (OperationException e) {
      return StopVerdict.unknown(e.getMessage());
    }
  }

  private StopVerdict check(BrokerSurvey survey) throws InterruptedException {
    boolean usesZooKeeper = survey.usesZooKeeper();
    if (scope == Scope.ZOOKEEPER) {
      return usesZooKeeper
          ? checkEnsemble(survey)
          : StopVerdict.unknown("the cluster does not use ZooKeeper");
    } else if (survey.responding().isEmpty()) {
      return StopVerdict.unknown("no broker responds at its advertised address");
    } else if (!Visibility.seesAllTopics(survey.kafka())) {
      return StopVerdict.unknown(
          "ACLs may hide topics. This needs Describe permission on the cluster and on all topics");
    } else if (!survey.crossCheck().failures().isEmpty()) {
      return StopVerdict.unknown(survey.crossCheck().failures().get(0).reason());
    }
    Set<Integer> nodes = new TreeSet<>();
    survey.brokers().forEach(broker -> nodes.add(broker.id()));
    boolean isBroker = nodes.contains(id);
    StopVerdict verdict;
    Controller controller = Controller.broker(survey.metadata().controllerId());
    if (usesZooKeeper) {
      verdict = checkEnsemble(survey);
    } else {
      BrokerSurvey.Voters voters = survey.voters();
      nodes.addAll(voters.all());
      Stream.ofNullable(MetadataQuorumProbe.fencedBrokers(survey.kafka()))
          .flatMap(List::stream)
          .forEach(broker -> nodes.add(broker.brokerId()));
      verdict =
          StopRule.majority(
              id, voters.leader(), voters.all(), voters.caughtUp(), survey.crossCheck().voters());
      if (!BrokerSurvey.controllerIsBroker(survey.kafka())) {
        controller = Controller.quorumLeader(voters.leader(), voters.caughtUp());
      }
      if (2 * voters.caughtUp().size() <= voters.all().size()) {
        verdict = verdict.and(StopVerdict.unknown("the metadata quorum has no majority in sync"));
      }
    }
    if (!nodes.contains(id)) {
      return StopVerdict.unknown(
          "the cluster has no node "
              + id
              + ". Its nodes are "
              + NumberAndTimeFormatter.list(nodes));
    }
    // The ISRs are read last, because a peer may shut down meanwhile.
    return verdict
        .and(isBroker ? checkQueues(survey) : StopVerdict.SAFE)
        .and(checkPartitions(survey, controller));
  }

  private StopVerdict checkEnsemble(@Nullable BrokerSurvey brokers) {
    if (target.skipped().contains(HealthTarget.Part.ZOOKEEPER)) {
      return scope == Scope.BROKER
          ? StopVerdict.SAFE
          : StopVerdict.unknown(
              "ZooKeeper is skipped. If the node runs no ZooKeeper server, ask for broker:" + id);
    }
    EnsembleSurvey ensemble = EnsembleSurvey.fetch(target, brokers);
    if (!ensemble.status().hasQuorum()) {
      return StopVerdict.unknown("ZooKeeper has no quorum");
    } else if (scope != Scope.NODE) {
      return scope == Scope.BROKER ? StopVerdict.SAFE : ensemble.canStop((long) id);
    }
    // A broker's id says nothing about that of the ZooKeeper server beside it.
    StopVerdict worst = ensemble.canStop(null);
    return worst.isSafe()
        ? worst
        : new StopVerdict(
            worst.answer(),
            worst.reason()
                + ". If no ZooKeeper server stops with this broker, ask for broker:"
                + id,
            worst.losesQuorum(),
            worst.basis());
  }

  private StopVerdict checkPartitions(BrokerSurvey survey, Controller controller) {
    KafkaClusterClient kafka = survey.kafka();
    CrossCheck crossCheck = survey.crossCheck();
    if (crossCheck.reference() >= 0) {
      kafka.cluster().prefer(crossCheck.reference());
    }
    Metadata.Response metadata = kafka.allMetadata();
    List<Metadata.Response.Topic> topics =
        metadata.topics().stream().filter(this::isHosted).toList();
    List<SkippedHealthCheck> skipped = new ArrayList<>();
    MinIsrValues minIsr =
        MinIsrLookup.fetch(
            survey,
            topics.stream().map(topic -> String.valueOf(topic.name())).toList(),
            topics.size(),
            skipped);
    if (!skipped.isEmpty()) {
      return StopVerdict.unknown(
          skipped.get(0).what() + " is not known. " + skipped.get(0).reason());
    }
    var remaining =
        new StopSurvey(
            id,
            controller,
            metadata.brokers().stream().map(Metadata.Response.Broker::nodeId).toList(),
            survey.responding(),
            crossCheck.brokers(),
            findings(survey.brokers(), crossCheck));
    return checkTopics(remaining, topics, minIsr).and(remaining.controller());
  }

  /** Returns what also shows from outside, and so on Apache's brokers. */
  static Map<Integer, String> findings(List<BrokerHealth> brokers, CrossCheck crossCheck) {
    Map<Integer, String> findings = new HashMap<>();
    for (BrokerHealth broker : brokers) {
      if (crossCheck.stale().containsKey(broker.id())) {
        findings.put(broker.id(), "broker " + broker.id() + " does not get the cluster's metadata");
      } else if (!crossCheck.brokers().has(broker.id())
          && broker.logDirs().stream().anyMatch(BrokerHealth.LogDir::hasNoRoom)) {
        findings.put(broker.id(), "a disk of broker " + broker.id() + " is full");
      }
    }
    return findings;
  }

  /** A topic that has no {@code minIsr} has been deleted. */
  static StopVerdict checkTopics(
      StopSurvey remaining, List<Metadata.Response.Topic> topics, MinIsrValues minIsr) {
    StopVerdict verdict = StopVerdict.SAFE;
    for (Metadata.Response.Topic topic : topics) {
      String name = String.valueOf(topic.name());
      if (!minIsr.byTopic().containsKey(name)) {
        continue;
      }
      for (Metadata.Response.Partition partition : topic.partitions()) {
        verdict =
            verdict.and(
                remaining.partition(
                    name + "-" + partition.partitionIndex(),
                    partition.leaderId(),
                    partition.replicaNodes(),
                    partition.isrNodes().stream()
                        .filter(replica -> !partition.offlineReplicas().contains(replica))
                        .toList(),
                    leader -> minIsr.of(name, leader)));
      }
    }
    return verdict;
  }

  private boolean isHosted(Metadata.Response.Topic topic) {
    return topic.partitions().stream().anyMatch(partition -> partition.replicaNodes().contains(id));
  }

  /**
   * No Kafka client sees the ISRs of AMQP's topics, so the node itself applies the rule to them.
   */
  private StopVerdict checkQueues(BrokerSurvey survey) {
    if (target.skipped().contains(HealthTarget.Part.AMQP) || !survey.holdsQueues()) {
      return StopVerdict.SAFE;
    }
    HttpUrl url = survey.responding().contains(id) ? ownApi(survey) : null;
    if (url == null) {
      return StopVerdict.unknown(
          "only node "
              + id
              + " knows whether AMQP's queues need it. Name its own management API with --amqp or in amqp.url, or ask it with rabbitmq-queues check_if_node_is_quorum_critical and add --skip amqp");
    }
    return target
            .amqp(url)
            .get("/health/checks/node-is-quorum-critical")
            .text("reason")
            .equals("single node cluster")
        ? StopRule.majority(id, List.of(id), List.of(id))
        : StopVerdict.SAFE;
  }

  /** Finds the node's management API by its host, or else by the node's name. */
  private @Nullable HttpUrl ownApi(BrokerSurvey survey) {
    List<HttpUrl> onHost =
        target.amqpUrls().stream()
            .filter(url -> brokersAt(url, survey).equals(List.of(id)))
            .toList();
    if (onHost.size() == 1) {
      return onHost.get(0);
    }
    String name = survey.setting(id, "castellan.amqp.node.name").orElse(null);
    OperationException failure = null;
    for (HttpUrl url : target.amqpUrls()) {
      try {
        if (name != null && name.equals(target.amqp(url).get("/overview").text("node"))) {
          return url;
        }
      } catch (OperationException e) {
        failure = e; // It may be another node's.
      }
    }
    if (failure != null) {
      throw failure;
    }
    return null;
  }

  private static List<Integer> brokersAt(HttpUrl url, BrokerSurvey survey) {
    return survey.metadata().brokers().stream()
        .filter(broker -> broker.host().equalsIgnoreCase(url.address().host()))
        .map(Metadata.Response.Broker::nodeId)
        .toList();
  }
}
