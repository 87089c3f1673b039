package io.castellan.server.console.alerts;

import io.castellan.server.config.ConsoleAlertConfig;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.console.health.GroupLagLookup;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.history.ClusterMetricSample;
import io.castellan.server.console.history.MetricSampleListener;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.health.BrokerHealth;
import io.castellan.server.ops.health.ClusterHealthInspector;
import io.castellan.server.ops.health.ClusterHealthSnapshot;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemDetector;
import io.castellan.server.ops.health.ClusterProblemKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the alert rules each time the web console samples the cluster's metrics. Uses the
 * console's own Kafka credentials, not a user's. Owned by the sampling thread, but any thread may
 * read the results.
 */
public final class AlertMonitor implements MetricSampleListener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AlertMonitor.class);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final RetryBackoff BACKOFF = new RetryBackoff(1_000, 30_000);

  private final ClusterConnectionConfig cluster;
  private final ConsoleAlertConfig rules;
  private final ClusterHealthInspector inspector;
  private final AlertTracker tracker;
  private final List<AlertSender> senders = new ArrayList<>();
  private @Nullable KafkaClusterClient lastClient;
  private @Nullable String clusterId;
  private volatile List<Alert> alerts = List.of();
  private volatile @Nullable Integer otherSender;

  private AlertMonitor(ClusterConnectionConfig cluster, ClusterMetricHistory history) {
    this.cluster = cluster;
    rules = cluster.config().alerts();
    inspector = new ClusterHealthInspector(cluster, new GroupLagLookup(cluster.config(), history));
    tracker = new AlertTracker(rules.holdMs());
    if (rules.mail() != null) {
      senders.add(new AlertSender(new Mailer(rules.mail(), TIMEOUT), BACKOFF));
    }
    if (rules.webhook() != null) {
      senders.add(new AlertSender(new Webhook(rules.webhook(), TIMEOUT), BACKOFF));
    }
  }

  /** Starts evaluating the alert rules. The console must have a webhook or a mail recipient. */
  public static AlertMonitor start(ClusterConnectionConfig cluster, ClusterMetricHistory history) {
    AlertMonitor monitor = new AlertMonitor(cluster, history);
    history.addListener(monitor);
    return monitor;
  }

  /** Returns the pending and firing alerts. The caller must check the viewer's permissions. */
  public List<Alert> alerts() {
    return alerts;
  }

  /** Returns the broker whose console sends the alerts, or null if this console does. */
  public @Nullable Integer otherSender() {
    return otherSender;
  }

  /** Returns why the latest notification was dropped, or null if it was delivered. */
  public @Nullable String lastDeliveryFailure() {
    return senders.stream()
        .map(AlertSender::lastFailure)
        .filter(Objects::nonNull)
        .reduce((first, second) -> first + "; " + second)
        .orElse(null);
  }

  @Override
  public void onSample(ClusterMetricSample sample, KafkaClusterClient kafka) {
    lastClient = kafka;
    evaluate(inspect(kafka));
  }

  /**
   * Evaluates the alerts after metrics sampling has failed. Kafka may still be reachable, so this
   * tries to inspect the cluster anyway.
   */
  @Override
  public void onFailure(long timeMs, String reason) {
    evaluate(lastClient == null ? inspector.withoutKafka(reason) : inspect(lastClient));
  }

  private ClusterHealthSnapshot inspect(KafkaClusterClient kafka) {
    try {
      return inspector.inspect(kafka);
    } catch (OperationException e) {
      return inspector.withoutKafka(e.getMessage());
    }
  }

  private void evaluate(ClusterHealthSnapshot snapshot) {
    if (Thread.currentThread().isInterrupted()) {
      return; // The console is shutting down, which made its requests fail.
    }
    List<BrokerHealth> brokers = List.of();
    if (snapshot.kafka() != null) {
      clusterId = snapshot.kafka().metadata().clusterId();
      brokers = snapshot.kafka().brokers();
    }
    electSender(brokers);
    List<ClusterProblem> problems =
        ClusterProblemDetector.detect(snapshot).stream()
            .filter(problem -> rules.fires(problem.kind().configName()))
            .toList();
    long nowMs = Clock.SYSTEM.wallClockMs();
    for (AlertTracker.Transition transition :
        tracker.update(problems, snapshot::isChecked, this::sends, nowMs)) {
      var notification =
          AlertNotification.of(transition, clusterId, cluster.config().clusterName(), nowMs);
      senders.forEach(sender -> sender.submit(notification));
    }
    alerts = tracker.alerts();
  }

  /** No other console can see this broker's heap or tiering, so this one reports them. */
  private boolean sends(ClusterProblem problem) {
    return otherSender == null
        || ((problem.kind() == ClusterProblemKind.STATE_FILLING
                || problem.kind() == ClusterProblemKind.TIERED_STORAGE_FAILING)
            && problem.subject().equals(cluster.servers().nodeName()));
  }

  private void electSender(List<BrokerHealth> brokers) {
    ConsoleKafkaConnectionConfig access = Objects.requireNonNull(cluster.config().kafka());
    if (rules.alwaysSends() || access.listenerName() == null) {
      return;
    }
    Integer sender = otherSender(brokers, cluster.servers().brokerAddresses(access.listenerName()));
    if (sender != null && !sender.equals(otherSender)) {
      log.info(
          "This node does not send alerts, because the broker with the lowest id sends them. If"
              + " that broker has no webhook or mail recipient, set castellan.console.alert.sender=always on this one"
              + " senderId={}",
          sender);
    }
    otherSender = sender;
  }

  /**
   * Returns the id of the broker whose console sends the alerts, or null if this console sends
   * them. The sender is the responding broker with the lowest id. If no broker responds, every
   * console sends, because a duplicate alert is better than none.
   *
   * @param brokers sorted by id
   * @param localAddresses the local broker's addresses, the advertised one first; empty while that
   *     broker is down
   */
  static @Nullable Integer otherSender(List<BrokerHealth> brokers, List<HostPort> localAddresses) {
    for (BrokerHealth broker : brokers) {
      if (broker.status() == BrokerHealth.Status.UP) {
        boolean isLocal =
            !localAddresses.isEmpty() && localAddresses.get(0).toString().equals(broker.address());
        return isLocal ? null : broker.id();
      }
    }
    return null;
  }

  @Override
  public void close() {
    senders.forEach(AlertSender::close);
    inspector.close();
  }
}
