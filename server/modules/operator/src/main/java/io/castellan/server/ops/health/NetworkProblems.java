package io.castellan.server.ops.health;

import static io.castellan.server.ops.health.ClusterProblem.Severity.CRITICAL;
import static io.castellan.server.ops.health.ClusterProblem.Severity.WARNING;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.ops.health.AffectedResource.ResourceKind;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The part of the {@link ClusterProblemDetector} that finds faults between running nodes. */
final class NetworkProblems {
  static final String NEEDS_REPORTS =
      "Castellan reports it since 0.6, and Apache's servers do not.";

  private static final int MAX_LISTED = 6;

  private NetworkProblems() {}

  static List<ClusterProblem> detect(ClusterHealthSnapshot snapshot) {
    List<ClusterProblem> problems = new ArrayList<>();
    KafkaState kafka = snapshot.kafka();
    List<String> links = brokenLinks(snapshot);
    if (!links.isEmpty()) {
      problems.add(linkProblem(links, kafka == null ? 0 : stalledPartitions(kafka)));
    }
    if (kafka != null) {
      // Without a quorum no broker is connected, and that is the problem.
      boolean hasQuorum = snapshot.ensemble() == null || snapshot.ensemble().hasQuorum();
      for (int id : BrokerHealth.responding(kafka.brokers())) {
        String item = kafka.crossCheck().stale().get(id);
        if (item != null || (hasQuorum && !kafka.crossCheck().brokers().get(id).isConnected())) {
          problems.add(staleProblem(id, item, kafka.crossCheck().reference()));
        }
      }
    }
    return problems;
  }

  /** Notes the brokers that give no report, or else the KRaft controllers that give none. */
  static void noteUncheckedLinks(
      CrossCheck crossCheck,
      List<Integer> brokers,
      @Nullable EnsembleHealth quorum,
      List<SkippedHealthCheck> skipped) {
    List<Integer> unchecked =
        brokers.stream().filter(id -> !crossCheck.brokers().has(id)).sorted().toList();
    if (brokers.size() > 1 && !unchecked.isEmpty()) {
      skipped.add(uncheckedLinks("broker", unchecked, NEEDS_REPORTS));
    } else if (quorum != null
        && quorum.members().size() > Math.max(1, crossCheck.voters().all().size())) {
      List<String> voters =
          quorum.members().stream()
              .filter(member -> member.id() == null || !crossCheck.voters().has(member.id()))
              .map(EnsembleHealth.Member::name)
              .toList();
      skipped.add(uncheckedLinks("controller", voters, NEEDS_REPORTS));
    }
  }

  /** This lasts, so it names no kind: the alerts on other links could never resolve. */
  static SkippedHealthCheck uncheckedLinks(String role, List<?> nodes, String reason) {
    return new SkippedHealthCheck(
        "Whether "
            + names(role, nodes)
            + (nodes.size() == 1 ? " reaches" : " reach")
            + " the others",
        reason);
  }

  /** Returns a phrase such as {@code brokers 2, 3}. */
  static String names(String role, Collection<?> nodes) {
    return role
        + (nodes.size() == 1 ? " " : "s ")
        + nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  /** A node that is down has its own problem, so only links to running ones count. */
  private static List<String> brokenLinks(ClusterHealthSnapshot snapshot) {
    KafkaState kafka = snapshot.kafka();
    EnsembleHealth ensemble = snapshot.ensemble();
    boolean isZooKeeper = ensemble != null && ensemble.type() == EnsembleHealth.Type.ZOOKEEPER;
    Set<Long> voters = new HashSet<>();
    snapshot.voterReports().all().stream()
        .filter(PeerReport::isConnected)
        .forEach(report -> voters.add(report.id()));
    if (ensemble != null && isZooKeeper) {
      ensemble.members().stream()
          .filter(member -> member.role().isServing())
          .forEach(member -> voters.add(member.id()));
    }
    List<String> links = new ArrayList<>();
    if (kafka != null) {
      Set<Long> brokers =
          BrokerHealth.responding(kafka.brokers()).stream()
              .map(Integer::longValue)
              .collect(Collectors.toCollection(HashSet::new));
      brokers.addAll(kafka.cutOff().byId().keySet());
      if (!isZooKeeper) {
        voters.addAll(brokers); // A node with both roles has one id.
      }
      for (PeerReport report :
          PeerReports.merge(List.of(kafka.cutOff(), kafka.crossCheck().brokers())).all()) {
        add(links, "Broker " + report.id(), "broker", report.unreachableBrokers(), brokers);
        // What such a node has reported as a controller is listed below.
        Set<Long> controllers = new HashSet<>(report.unreachableVoters());
        controllers.removeAll(snapshot.voterReports().get(report.id()).unreachableVoters());
        add(links, "Broker " + report.id(), "controller", controllers, voters);
      }
    }
    for (PeerReport report : snapshot.voterReports().all()) {
      String from = (isZooKeeper ? "ZooKeeper server " : "Controller ") + report.id();
      Set<Long> unreachable = snapshot.voterReports().unreachableVoters(report.id());
      add(links, from, isZooKeeper ? "server" : "controller", unreachable, voters);
    }
    return links;
  }

  private static void add(
      List<String> links, String from, String kind, Set<Long> unreachable, Set<Long> running) {
    new TreeSet<>(unreachable)
        .stream()
            .filter(running::contains)
            .forEach(to -> links.add(from + " cannot connect to " + kind + " " + to));
  }

  /** Counts the partitions whose writes wait for a follower that cannot fetch. */
  private static long stalledPartitions(KafkaState kafka) {
    PeerReports reports = kafka.crossCheck().brokers();
    return kafka.metadata().topics().stream()
        .map(Metadata.Response.Topic::partitions)
        .flatMap(List::stream)
        .filter(partition ->
            partition.isrNodes().stream()
                .anyMatch(id -> !reports.reachesBroker(id, partition.leaderId())))
        .count();
  }

  private static ClusterProblem linkProblem(List<String> links, long stalled) {
    String others =
        links.stream()
            .skip(1)
            .limit(MAX_LISTED)
            .map(link -> link + ". ")
            .collect(Collectors.joining());
    int unlisted = links.size() - 1 - MAX_LISTED;
    return new ClusterProblem(
        ClusterProblemKind.LINK_DOWN,
        "",
        stalled > 0 ? CRITICAL : WARNING,
        links.get(0),
        others
            + (unlisted > 0 ? "The same holds for " + count(unlisted, "more link") + ". " : "")
            + (stalled > 0
                ? "Writes with acks=all to "
                    + count(stalled, "partition")
                    + " wait for a follower that is in the ISR, but cannot reach the leader."
                : "These nodes are running, but cannot replicate to each other or take over together if another one stops."),
        "Check the firewalls, the routes and DNS between these machines, and the addresses that the nodes have for each other. Do not stop another node meanwhile.",
        null,
        List.of(),
        0);
  }

  private static ClusterProblem staleProblem(int id, @Nullable String item, int reference) {
    return new ClusterProblem(
        ClusterProblemKind.STALE_METADATA,
        Integer.toString(id),
        WARNING,
        "Broker " + id + " does not get the cluster's metadata",
        (item == null
                ? "It is not connected to its controller or to ZooKeeper."
                : "It lags behind broker %d on %s, and has not caught up within %d s."
                    .formatted(reference, item, BrokerSurveyor.GRACE_MS / 1_000))
            + " It may send clients to former leaders, and cannot take over partitions.",
        "Check the network between this broker and the controller, in both directions, and their logs. The broker catches up by itself when they reach each other.",
        null,
        List.of(new AffectedResource(ResourceKind.BROKER, Integer.toString(id))),
        0);
  }
}
