package io.castellan.server.kafka.group.consumer;

import static io.castellan.server.kafka.group.common.MemberAssignment.STATIC_LEAVE_EPOCH;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests static membership (KIP-345) in the KIP-848 protocol. */
class StaticMembershipTest {
  private final ScriptedConsumerGroupFixture fixture = new ScriptedConsumerGroupFixture();
  private final ConsumerGroupSimulator simulator = fixture.simulator;

  @ParameterizedTest
  @CsvSource({"m, false", "m, true", "again, false", "again, true"})
  void staticMemberRejoinsWithSameAssignmentWithoutRebalance(
      String rejoinMemberId, boolean toAnotherCoordinator) {
    int epoch = fixture.join("m", "i").epoch();
    assertEquals(STATIC_LEAVE_EPOCH, fixture.heartbeat("m", "i", STATIC_LEAVE_EPOCH).epoch());
    if (toAnotherCoordinator) {
      simulator.failOver();
    }

    HeartbeatResult rejoined = fixture.join(rejoinMemberId, "i");

    assertEquals(epoch, rejoined.epoch());
    assertEquals(fixture.allPartitions, rejoined.assignment());
  }

  @Test
  void staticMemberCanLeaveWhileItsPreviousHeartbeatIsStillQueued() {
    int epoch = fixture.join("m", "i").epoch();
    // This join keeps a log write in flight, so that the next two requests are processed in one
    // batch.
    fixture.send("other", null, 0, Set.of());
    fixture.send("m", "i", epoch, Set.of());
    fixture.heartbeat("m", "i", STATIC_LEAVE_EPOCH);

    assertEquals(ErrorCode.NONE, fixture.join("again", "i").error());
  }

  @Test
  void rejectsJoinWithInstanceIdThatAnotherMemberStillUses() {
    int epoch = fixture.join("m", "i").epoch();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, fixture.join("twin", "i").error());
    simulator.failOver();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, fixture.join("twin", "i").error());
    assertEquals(
        fixture.allPartitions,
        fixture.heartbeat("m", "i", epoch, fixture.allPartitions).assignment());
    fixture.heartbeat("m", "i", -1);
    assertEquals(fixture.allPartitions, fixture.join("twin", "i").assignment());
  }

  @Test
  void fencesReplacedStaticMember() {
    int epoch = fixture.join("m", "i").epoch();
    fixture.heartbeat("m", "i", STATIC_LEAVE_EPOCH);
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH, fixture.heartbeat("m", "i", epoch).error());
    fixture.join("again", "i");

    for (int sentEpoch : List.of(epoch, -1, STATIC_LEAVE_EPOCH)) {
      assertEquals(ErrorCode.FENCED_INSTANCE_ID, fixture.heartbeat("m", "i", sentEpoch).error());
      assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, fixture.heartbeat("m", "other", sentEpoch).error());
    }
    assertEquals(
        fixture.allPartitions,
        fixture.heartbeat("again", "i", epoch, fixture.allPartitions).assignment());
  }

  /**
   * A static member that leaves temporarily keeps its assignment for the session timeout. The
   * shorter rebalance timeout no longer applies, because a member that has left has already revoked
   * its partitions.
   */
  @Test
  void reservesAssignmentOfDepartedStaticMemberForOneSessionTimeout() {
    int first = fixture.join("m", "i").epoch();
    int epoch = fixture.join("other", null).epoch();
    fixture.heartbeat("m", "i", first, fixture.allPartitions);
    fixture.heartbeat("m", "i", STATIC_LEAVE_EPOCH);

    simulator.advanceTime(ConsumerGroupSimulator.SESSION_MS - 1);
    assertEquals(2, requireNonNull(fixture.heartbeat("other", null, epoch).assignment()).size());
    simulator.advanceTime(1);
    assertEquals(fixture.allPartitions, fixture.heartbeat("other", null, epoch).assignment());
  }

  @Test
  void staticMemberCanSwitchFromClassicToConsumerProtocol() {
    String old = fixture.createClassicGroup("i");

    assertEquals(fixture.allPartitions, fixture.join("m", "i").assignment());

    assertEquals(GroupKind.CONSUMER, fixture.kind());
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, fixture.joinClassic(old, "i").error());
  }

  @Test
  void staticMemberCanSwitchFromConsumerToClassicProtocol() {
    fixture.join("m", "i");
    fixture.heartbeat("m", "i", STATIC_LEAVE_EPOCH);

    ClassicJoinGroupResult rejoined = fixture.joinClassic("", "i");

    assertEquals(GroupKind.CLASSIC, fixture.kind());
    simulator.failOver();
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, fixture.joinClassic("m", "i").error());
    assertEquals(ErrorCode.NONE, fixture.joinClassic(rejoined.memberId(), "i").error());
  }
}
