package io.castellan.server.kafka.group.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the session and rebalance timeouts of group members. */
class MemberTimeoutsTest {
  private record FakeAssignment(int epoch, boolean awaitsRevocation)
      implements MemberTimeouts.Assignment {}

  private static final FakeAssignment STABLE = new FakeAssignment(1, false);
  private static final FakeAssignment REVOKING = new FakeAssignment(1, true);

  private final LogBackedGroupMetadataMap<String, String> members =
      new LogBackedGroupMetadataMap<>(
          new GroupStateWriteQueue(nowMs -> {}, (nowMs, out) -> {}),
          (memberId, row) -> new CoordinatorRecord(new byte[0], null));
  private final MemberTimeouts timeouts = new MemberTimeouts(members);

  private void join(String memberId, long sessionDeadlineMs) {
    members.load(memberId, "metadata");
    timeouts.renewSession(memberId, sessionDeadlineMs);
  }

  @Test
  void heartbeatBeforeMemberRemovalRestartsExpiredRebalanceTimeout() {
    join("m", 10_000);
    timeouts.onReconciled("m", STABLE, REVOKING, 100);
    assertEquals(List.of("m"), timeouts.pollExpired(100));
    assertTrue(timeouts.isExpired("m"));

    timeouts.renewSession("m", 10_000);
    assertFalse(timeouts.isExpired("m"));
    timeouts.onReconciled("m", REVOKING, REVOKING, 200);
    timeouts.onReconciled("m", REVOKING, REVOKING, 300);

    assertEquals(List.of("m"), timeouts.pollExpired(200));
  }

  @Test
  void cancelsRebalanceTimeoutOnceRevocationIsComplete() {
    join("m", 10_000);
    timeouts.onReconciled("m", STABLE, REVOKING, 100);
    timeouts.onReconciled("m", REVOKING, STABLE, 150);

    assertEquals(List.of(), timeouts.pollExpired(9_999));
  }

  @Test
  void timedOutMemberIsNotRemovedIfItHeartbeatsOrLeavesFirst() {
    List.of("left", "renewed", "silent").forEach(memberId -> join(memberId, 100));
    List<String> removed = new ArrayList<>();
    GroupCoordinatorOperation expiry =
        new MemberExpiryOperation(
            timeouts, timeouts.pollExpired(100), (id, nowMs) -> removed.add(id), () -> {});
    members.load("left", null);
    timeouts.renewSession("renewed", 10_000);

    expiry.apply(110);

    assertEquals(List.of("silent"), removed);
  }

  @Test
  void retriesFailedRemovalOfExpiredMemberAfterOneSecond() {
    join("live", 10_000);
    join("restored", 100);
    assertEquals(List.of("restored"), timeouts.pollExpired(100));
    // A write that completes without a rollback must not schedule a member removal.
    timeouts.onWritten(200);

    timeouts.onRollback();
    timeouts.onWritten(500);

    assertEquals(List.of(), timeouts.pollExpired(1_499));
    assertEquals(List.of("restored"), timeouts.pollExpired(1_500));
  }
}
