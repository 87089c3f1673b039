package io.castellan.server.kafka.group.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.message.ShareGroupRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the session and rebalance timeouts of group members. */
class MemberTimeoutsTest {
  private static final MemberAssignment<String> STABLE = MemberAssignment.stable(1, 0, Map.of());
  private static final MemberAssignment<String> REVOKING =
      STABLE.revoking(1, Map.of(), Map.of("p", 1));

  private final GroupTable<String> members =
      new GroupTable<>(
          "g",
          new GroupStateWriteQueue(nowMs -> {}, (nowMs, out) -> {}),
          RecordType.named(
              10,
              ShareGroupRecord.MemberKey::new,
              ShareGroupRecord.Member.class,
              row -> new ShareGroupRecord.Member(null, row, "", List.of()),
              ShareGroupRecord.Member::clientId));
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
    List<String> expired = timeouts.pollExpired(100);
    members.load("left", null);
    timeouts.renewSession("renewed", 10_000);

    timeouts.removeExpired(expired, removed::add);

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
