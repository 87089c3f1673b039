package io.castellan.server.kafka.group.consumer;

import static io.castellan.server.kafka.group.consumer.ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.common.GroupKind;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests static membership (KIP-345) in the KIP-848 protocol. */
class StaticMembershipTest {
  private final ScriptedConsumerGroupFixture members = new ScriptedConsumerGroupFixture();
  private final ConsumerGroupSimulator world = members.world;

  @ParameterizedTest
  @CsvSource({"m, false", "m, true", "again, false", "again, true"})
  void staticMemberRejoinsWithSameAssignmentWithoutRebalance(
      String rejoinMemberId, boolean toAnotherCoordinator) {
    int epoch = members.join("m", "i").epoch();
    assertEquals(
        LEAVE_STATIC_MEMBER_EPOCH, members.heartbeat("m", "i", LEAVE_STATIC_MEMBER_EPOCH).epoch());
    if (toAnotherCoordinator) {
      world.failOver();
    }

    ConsumerHeartbeatResult rejoined = members.join(rejoinMemberId, "i");

    assertEquals(epoch, rejoined.epoch());
    assertEquals(members.allPartitions, rejoined.assignment());
  }

  @Test
  void heartbeatInSameBatchAsTemporaryLeaveDoesNotCancelTheLeave() {
    int epoch = members.join("m", "i").epoch();
    members.send("other", null, 0, Set.of()); // keeps a write in flight
    members.send("m", "i", epoch, Set.of());
    members.heartbeat("m", "i", LEAVE_STATIC_MEMBER_EPOCH);

    assertEquals(ErrorCode.NONE, members.join("again", "i").error());
  }

  @Test
  void rejectsJoinWithUnreleasedInstanceId() {
    int epoch = members.join("m", "i").epoch();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, members.join("twin", "i").error());
    world.failOver();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, members.join("twin", "i").error());
    assertEquals(
        members.allPartitions,
        members.heartbeat("m", "i", epoch, members.allPartitions).assignment());
    members.heartbeat("m", "i", -1);
    assertEquals(members.allPartitions, members.join("twin", "i").assignment());
  }

  @Test
  void fencesReplacedStaticMember() {
    int epoch = members.join("m", "i").epoch();
    members.heartbeat("m", "i", LEAVE_STATIC_MEMBER_EPOCH);
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH, members.heartbeat("m", "i", epoch).error());
    members.join("again", "i");

    for (int sentEpoch : List.of(epoch, -1, LEAVE_STATIC_MEMBER_EPOCH)) {
      assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.heartbeat("m", "i", sentEpoch).error());
      assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, members.heartbeat("m", "other", sentEpoch).error());
    }
    assertEquals(
        members.allPartitions,
        members.heartbeat("again", "i", epoch, members.allPartitions).assignment());
  }

  /**
   * A static member's assignment is reserved for the session timeout. The shorter rebalance timeout
   * does not apply, because leaving completes the pending revocation.
   */
  @Test
  void reservesAssignmentOfDepartedStaticMemberForOneSessionTimeout() {
    int first = members.join("m", "i").epoch();
    int epoch = members.join("other", null).epoch();
    members.heartbeat("m", "i", first, members.allPartitions);
    members.heartbeat("m", "i", LEAVE_STATIC_MEMBER_EPOCH);

    world.advanceTime(ConsumerGroupSimulator.SESSION_MS - 1);
    assertEquals(2, requireNonNull(members.heartbeat("other", null, epoch).assignment()).size());
    world.advanceTime(1);
    assertEquals(members.allPartitions, members.heartbeat("other", null, epoch).assignment());
  }

  @Test
  void classicStaticMemberRejoinsWithConsumerProtocol() {
    String old = members.createClassicGroup("i");

    assertEquals(members.allPartitions, members.join("m", "i").assignment());

    assertEquals(GroupKind.CONSUMER, members.kind());
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.joinClassic(old, "i").error());
  }

  @Test
  void staticMemberRejoinsWithClassicProtocol() {
    members.join("m", "i");
    members.heartbeat("m", "i", LEAVE_STATIC_MEMBER_EPOCH);

    ClassicJoinGroupResult rejoined = members.joinClassic("", "i");

    assertEquals(GroupKind.CLASSIC, members.kind());
    world.failOver();
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.joinClassic("m", "i").error());
    assertEquals(ErrorCode.NONE, members.joinClassic(rejoined.memberId(), "i").error());
  }
}
