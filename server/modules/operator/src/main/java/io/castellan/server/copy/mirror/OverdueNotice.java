package io.castellan.server.copy.mirror;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.lane.Clock;
import java.util.SortedSet;

/** Says what a {@link PositionGate} waits for, once that takes longer than the usual lag. */
final class OverdueNotice {
  private static final long USUAL_MS = 3_000;

  private final String positions;
  private final CopyReport report;
  private long beganAtMs;

  OverdueNotice(String positions, CopyReport report) {
    this.positions = positions;
    this.report = report;
  }

  void reset() {
    beganAtMs = Clock.SYSTEM.monotonicMs();
  }

  /** Returns whether the round is overdue. */
  boolean check(PositionGate<?> gate) {
    SortedSet<String> topics = gate.awaitedTopics();
    boolean isOverdue = !topics.isEmpty() && Clock.SYSTEM.monotonicMs() - beganAtMs > USUAL_MS;
    if (isOverdue) {
      report.notice(
          positions
              + " wait until topic "
              + topics.first()
              + " has caught up, so that they are not ahead of any output.");
    }
    return isOverdue;
  }
}
