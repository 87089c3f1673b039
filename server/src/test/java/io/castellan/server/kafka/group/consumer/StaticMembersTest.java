package io.castellan.server.kafka.group.consumer;

import static io.castellan.server.kafka.group.consumer.CurrentAssignment.AWAY;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.classic.JoinResult;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests static membership (KIP-345) in the KIP-848 protocol. */
class StaticMembersTest {
  private final ScriptedMembers members = new ScriptedMembers();
  private final GroupWorld world = members.world;

  @ParameterizedTest
  @CsvSource({"m, false", "m, true", "again, false", "again, true"})
  void staticMemberRejoinsWithSameAssignmentWithoutRebalance(
      String returnsAs, boolean toAnotherCoordinator) {
    int epoch = members.join("m", "i").epoch();
    assertEquals(AWAY, members.beat("m", "i", AWAY).epoch());
    if (toAnotherCoordinator) {
      world.failOver();
    }

    HeartbeatResult back = members.join(returnsAs, "i");

    assertEquals(epoch, back.epoch());
    assertEquals(members.all, back.assignment());
  }

  @Test
  void heartbeatBatchedWithTemporaryLeaveDoesNotUndoIt() {
    int epoch = members.join("m", "i").epoch();
    members.send("other", null, 0, Set.of()); // keeps a write in flight
    members.send("m", "i", epoch, Set.of());
    members.beat("m", "i", AWAY);

    assertEquals(ErrorCode.NONE, members.join("again", "i").error());
  }

  @Test
  void rejectsJoinWithUnreleasedInstanceId() {
    int epoch = members.join("m", "i").epoch();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, members.join("twin", "i").error());
    world.failOver();
    assertEquals(ErrorCode.UNRELEASED_INSTANCE_ID, members.join("twin", "i").error());
    assertEquals(members.all, members.beat("m", "i", epoch, members.all).assignment());
    members.beat("m", "i", -1);
    assertEquals(members.all, members.join("twin", "i").assignment());
  }

  @Test
  void fencesReplacedStaticMember() {
    int epoch = members.join("m", "i").epoch();
    members.beat("m", "i", AWAY);
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH, members.beat("m", "i", epoch).error());
    members.join("again", "i");

    for (int said : List.of(epoch, -1, AWAY)) {
      assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.beat("m", "i", said).error());
      assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, members.beat("m", "other", said).error());
    }
    assertEquals(members.all, members.beat("again", "i", epoch, members.all).assignment());
  }

  /**
   * The shorter rebalance timeout does not apply, because leaving completes the pending revocation.
   */
  @Test
  void reservesAssignmentForExactlyOneSessionTimeout() {
    int first = members.join("m", "i").epoch();
    int epoch = members.join("other", null).epoch();
    members.beat("m", "i", first, members.all);
    members.beat("m", "i", AWAY);

    world.pass(GroupWorld.SESSION_MS - 1);
    assertEquals(2, requireNonNull(members.beat("other", null, epoch).assignment()).size());
    world.pass(1);
    assertEquals(members.all, members.beat("other", null, epoch).assignment());
  }

  @Test
  void classicStaticMemberRejoinsWithConsumerProtocol() {
    String old = members.beginClassic("i");

    assertEquals(members.all, members.join("m", "i").assignment());

    assertEquals(GroupKind.CONSUMER, members.kind());
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.joinClassic(old, "i").error());
  }

  @Test
  void staticMemberRejoinsWithClassicProtocol() {
    members.join("m", "i");
    members.beat("m", "i", AWAY);

    JoinResult back = members.joinClassic("", "i");

    assertEquals(GroupKind.CLASSIC, members.kind());
    world.failOver();
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, members.joinClassic("m", "i").error());
    assertEquals(ErrorCode.NONE, members.joinClassic(back.memberId(), "i").error());
  }
}
