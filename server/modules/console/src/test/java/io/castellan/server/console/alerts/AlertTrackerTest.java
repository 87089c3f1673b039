package io.castellan.server.console.alerts;

import static io.castellan.server.ops.health.ClusterProblemKind.BROKER_DOWN;
import static io.castellan.server.ops.health.ClusterProblemKind.HIGH_LAG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.HostPort;
import io.castellan.server.ops.health.BrokerHealth;
import io.castellan.server.ops.health.BrokerHealth.Status;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AlertTrackerTest {
  private static final List<ClusterProblem> DOWN = List.of(problem(BROKER_DOWN, "3"));
  private static final List<ClusterProblem> NONE = List.of();

  private final AlertTracker tracker = new AlertTracker(60);
  private boolean isSender = true;
  private boolean wasChecked = true;

  @Test
  void alertFiresOnceAfterConfiguredDelayAndResolvesOnce() {
    assertEquals(List.of(), update(0, DOWN));
    assertEquals(List.of(), update(59, DOWN));
    assertEquals(List.of("firing broker_down:3"), update(60, DOWN));
    assertEquals(List.of(), update(90, DOWN));
    assertEquals(List.of("resolved broker_down:3"), update(120, NONE));
    assertEquals(List.of(), update(150, NONE));
  }

  @Test
  void alertDelayRestartsWhenProblemBrieflyDisappears() {
    update(0, DOWN);

    assertEquals(List.of(), update(30, NONE));
    assertEquals(List.of(), update(60, DOWN));
    assertEquals(List.of("firing broker_down:3"), update(120, DOWN));
  }

  @Test
  void alertKeepsFiringWhileClusterStateCannotBeChecked() {
    update(0, DOWN);
    update(60, DOWN);

    wasChecked = false;
    assertEquals(List.of(), update(90, NONE));
    wasChecked = true;
    assertEquals(List.of(), update(120, DOWN));
  }

  @Test
  void onlyTheDesignatedConsoleSendsAlerts() {
    isSender = false;
    update(0, DOWN);

    assertEquals(List.of(), update(60, DOWN));
    assertTrue(tracker.alerts().get(0).firing());
    assertEquals(List.of(), update(90, NONE));
  }

  @Test
  void newAlertSenderResendsAlertsThatAreAlreadyFiring() {
    isSender = false;
    update(0, DOWN);
    update(60, DOWN);

    isSender = true;
    assertEquals(List.of("firing broker_down:3"), update(90, DOWN));
    isSender = false;
    assertEquals(List.of("resolved broker_down:3"), update(120, NONE));
  }

  @Test
  void manyConsumerLagAlertsDoNotSuppressBrokerDownAlert() {
    List<ClusterProblem> problems = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      problems.add(problem(HIGH_LAG, "group" + i));
    }
    problems.addAll(DOWN);
    update(0, problems);

    List<String> sent = update(60, problems);

    assertEquals(AlertTracker.MAX_ALERTS_PER_KIND + 1, sent.size());
    assertTrue(sent.contains("firing broker_down:3"));
  }

  @Test
  void lastingAlertsDoNotKeepOutAMoreImportantOne() {
    List<ClusterProblem> problems = new ArrayList<>();
    for (int i = 0; i < 2 * AlertTracker.MAX_ALERTS_PER_KIND; i++) {
      problems.add(problem(ClusterProblemKind.HIGH_LAG, "abandoned-" + i));
    }
    update(0, problems);
    update(60, problems);

    problems.add(0, problem(ClusterProblemKind.HIGH_LAG, "live"));
    update(120, problems);

    assertEquals(List.of("firing high_lag:live"), update(180, problems));
  }

  @Test
  void reachableBrokerWithLowestIdSendsAlerts() {
    List<BrokerHealth> brokers =
        List.of(broker(1, Status.UNREACHABLE), broker(2, Status.UP), broker(3, Status.UP));

    assertNull(AlertMonitor.otherSender(brokers, List.of(new HostPort("host2", 9092))));
    assertEquals(2, AlertMonitor.otherSender(brokers, List.of(new HostPort("host3", 9092))));
    assertEquals(2, AlertMonitor.otherSender(brokers, List.of()));
    assertNull(AlertMonitor.otherSender(List.of(), List.of(new HostPort("host3", 9092))));
  }

  static ClusterProblem problem(ClusterProblemKind kind, String subject) {
    return new ClusterProblem(
        kind,
        subject,
        ClusterProblem.Severity.WARNING,
        subject,
        "Impact.",
        "Remedy.",
        null,
        List.of(),
        0);
  }

  private static BrokerHealth broker(int id, Status status) {
    return new BrokerHealth(
        id, status, "host" + id + ":9092", null, null, 0, 0, List.of(), false, false);
  }

  private List<String> update(long nowMs, List<ClusterProblem> problems) {
    return tracker.update(problems, kind -> wasChecked, problem -> isSender, nowMs).stream()
        .map(
            change -> (change.resolved() ? "resolved " : "firing ") + change.alert().problem().id())
        .toList();
  }
}
