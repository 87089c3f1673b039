package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.Visibility;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One check of a cluster from outside. It finds the console's problems, and is stricter about the
 * rest: its result is {@code HEALTHY} only if it has seen every broker, topic and voter.
 */
public final class HealthCheck {
  private static final String REPLICAS_KEY = "default.replication.factor";

  private final HealthTarget target;
  private final List<ClusterProblem> problems = new ArrayList<>();
  private final List<SkippedHealthCheck> gaps = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final List<String> healthy = new ArrayList<>();
  private @Nullable BrokerSurvey survey;
  private @Nullable EnsembleHealth ensemble;
  private List<AmqpHealth.Node> amqpNodes = List.of();
  private boolean usesZooKeeper;

  private HealthCheck(HealthTarget target) {
    this.target = target;
  }

  /**
   * Runs the check.
   *
   * @param brokers how many the cluster should have, or null to take its default replication factor
   * @param ignored the kinds of problems that do not count
   */
  public static HealthReport run(
      HealthTarget target, @Nullable Integer brokers, Set<ClusterProblemKind> ignored)
      throws InterruptedException {
    var check = new HealthCheck(target);
    List<HttpUrl> amqp = target.amqpUrls();
    boolean namesZooKeeper = target.zooKeeper() != null;
    ClusterClient cluster = target.kafka();
    try (KafkaClusterClient kafka =
        cluster == null ? null : new KafkaClusterClient(cluster.copy())) {
      if (kafka != null) {
        check.checkKafka(kafka, brokers);
      }
      if (namesZooKeeper || check.usesZooKeeper) {
        check.checkZooKeeper();
      }
    }
    if (!amqp.isEmpty()) {
      check.checkAmqp(amqp);
    }
    if (cluster == null) {
      check.notes.add("Kafka was not checked. Add --profile or --bootstrap-server for that.");
    }
    return check.report(ignored);
  }

  private void checkKafka(KafkaClusterClient kafka, @Nullable Integer expected)
      throws InterruptedException {
    ClusterHealthSnapshot snapshot = new ClusterHealthInspector().inspect(kafka);
    ClusterHealthSnapshot.KafkaState state = snapshot.kafka();
    if (state == null) {
      gaps.add(new SkippedHealthCheck("Kafka", String.valueOf(snapshot.kafkaFailure())));
      return;
    }
    add(snapshot);
    var brokers = new BrokerSurvey(kafka, state.metadata(), state.brokers(), state.crossCheck());
    survey = brokers;
    try {
      boolean isManaged = !kafka.supports(ApiKey.DESCRIBE_LOG_DIRS);
      if (isManaged) {
        healthy.add("The service does not show its disks, so they were not checked.");
      }
      usesZooKeeper = !isManaged && brokers.usesZooKeeper();
      checkBrokerCount(brokers, expected);
      if (snapshot.mayDescribeCluster() && !Visibility.seesAllTopics(kafka)) {
        gaps.add(
            new SkippedHealthCheck("Some topics", "This needs Describe permission on all topics."));
      }
      if (target.amqpUrls().isEmpty() && brokers.holdsQueues()) {
        healthy.add("AMQP was not checked.");
        notes.add(
            "The brokers also hold AMQP's queues. Name a management API with --amqp to check them.");
      }
      if (ensemble != null && ensemble.hasQuorum()) {
        checkVoters(brokers.voters());
      }
    } catch (OperationException e) {
      gaps.add(new SkippedHealthCheck("The brokers' metadata", e.getMessage()));
    }
  }

  /** A broker without replicas can vanish without a trace. */
  private void checkBrokerCount(BrokerSurvey brokers, @Nullable Integer expected) {
    int known = brokers.brokers().size();
    int needed =
        expected != null
            ? expected
            : brokers.setting(REPLICAS_KEY).map(value -> Integer.valueOf(value.strip())).orElse(1);
    if (known < needed) {
      problems.add(
          new ClusterProblem(
              ClusterProblemKind.BROKER_DOWN,
              "",
              ClusterProblem.Severity.WARNING,
              "The cluster has " + known + " of " + NumberAndTimeFormatter.count(needed, "broker"),
              expected != null
                  ? "The others are not registered."
                  : "New topics need " + needed + ", which is the " + REPLICAS_KEY + ".",
              "Start the missing brokers; the end of their logs says why they stopped.",
              null,
              List.of(),
              0));
    }
  }

  private void checkVoters(BrokerSurvey.Voters voters) {
    for (int id : voters.all()) {
      boolean isReported =
          problems.stream()
              .anyMatch(
                  problem -> problem.id().matches("(ensemble_member_down|voter_behind):" + id));
      if (!isReported && !voters.caughtUp().contains(id)) {
        gaps.add(
            new SkippedHealthCheck(
                "Voter " + id,
                "It has not caught up with the leader during this check, and may have just stopped.",
                ClusterProblemKind.ENSEMBLE_MEMBER_DOWN));
      }
    }
  }

  private void checkZooKeeper() {
    if (target.skipped().contains(HealthTarget.Part.ZOOKEEPER)) {
      healthy.add("ZooKeeper was not checked.");
      return;
    }
    try {
      EnsembleSurvey found = EnsembleSurvey.fetch(target, usesZooKeeper ? survey : null);
      add(
          new ClusterHealthSnapshot(
              null,
              null,
              EnsembleHealth.of(found.status()),
              found.allReports(),
              found.state(),
              true,
              found.skipped()));
    } catch (OperationException e) {
      gaps.add(new SkippedHealthCheck("ZooKeeper", e.getMessage()));
    }
  }

  /** Asks the first node that responds, which knows of the others. */
  private void checkAmqp(List<HttpUrl> urls) {
    HttpUrl url = urls.get(0);
    try {
      AmqpHealth amqp = AmqpHealth.inspect(target.amqp(url));
      if (!amqp.isReachable() && urls.size() > 1) {
        notes.add("The management API at " + url + " does not respond.");
        checkAmqp(urls.subList(1, urls.size()));
        return;
      }
      for (ClusterProblem problem : amqp.problems()) {
        if (problem.kind() == ClusterProblemKind.AMQP_UNREACHABLE) {
          gaps.add(new SkippedHealthCheck("AMQP at " + url, problem.impact()));
        } else {
          problems.add(problem);
        }
      }
      if (amqp.isReachable() && amqp.notChecked().isEmpty() && amqp.nodes().isEmpty()) {
        gaps.add(
            new SkippedHealthCheck(
                "AMQP at " + url, "It lists no nodes. Is that the management port?"));
      }
      gaps.addAll(amqp.notChecked());
      amqpNodes = amqp.nodes();
      healthy.add(Headlines.healthy(amqp));
    } catch (AmqpLoginException e) {
      gaps.add(
          new SkippedHealthCheck(
              "AMQP at " + url,
              e.getMessage() + " Set amqp.user and amqp.password in the profile."));
    }
  }

  private void add(ClusterHealthSnapshot snapshot) {
    problems.addAll(ClusterProblemDetector.detect(snapshot));
    healthy.add(Headlines.healthy(snapshot));
    ensemble = ensemble != null ? ensemble : snapshot.ensemble();
    for (SkippedHealthCheck skipped : snapshot.skipped()) {
      switch (skipped.reason()) {
        case ClusterHealthInspector.NEEDS_ZOOKEEPER -> {} // See checkZooKeeper.
        case ClusterHealthInspector.NEEDS_NEWER_BROKER,
            StateUsageProbe.NEEDS_MNTR,
            EnsembleLinkProbe.NEEDS_LINK,
            NetworkProblems.NEEDS_REPORTS ->
            notes.add(skipped.what() + " is not known. " + skipped.reason());
        default ->
            gaps.add(
                skipped.what().equals(HangingTransactionFinder.PARTLY)
                    ? new SkippedHealthCheck(
                        skipped.what(), skipped.reason(), ClusterProblemKind.HANGING_TRANSACTIONS)
                    : skipped);
      }
    }
  }

  private HealthReport report(Set<ClusterProblemKind> ignored) {
    problems.stream()
        .filter(problem -> ignored.contains(problem.kind()))
        .forEach(problem -> notes.add(problem.summary() + ", which is ignored."));
    boolean ignoresProblems = problems.removeIf(problem -> ignored.contains(problem.kind()));
    boolean ignoresGaps =
        gaps.removeIf(gap -> !gap.kinds().isEmpty() && ignored.containsAll(gap.kinds()));
    problems.sort(
        Comparator.comparing(ClusterProblem::severity).thenComparing(ClusterProblem::kind));
    HealthStatus status = HealthStatus.of(problems, gaps.isEmpty() && !healthy.isEmpty());
    String headline =
        switch (status) {
          case HEALTHY ->
              ignoresProblems || ignoresGaps
                  ? "There are no problems, apart from the kinds that are ignored."
                  : String.join(" ", healthy);
          case WARNING, CRITICAL -> Headlines.of(problems);
          case UNKNOWN ->
              survey == null
                      && (target.kafka() != null || (ensemble == null && amqpNodes.isEmpty()))
                  ? "The cluster could not be checked."
                  : "No problem was found, but not everything could be checked.";
        };
    return new HealthReport(
        status,
        headline,
        survey == null ? null : survey.metadata().clusterId(),
        problems,
        gaps,
        notes,
        survey == null ? List.of() : survey.brokers(),
        ensemble,
        amqpNodes);
  }
}
