package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which members a consumer group admits, given its size limit, its migration policy and the
 * partitions they claim to own.
 */
class ConsumerGroupMemberValidatorTest {
  private final ScriptedConsumerGroupFixture members = new ScriptedConsumerGroupFixture();
  private final ConsumerGroupSimulator world = members.world;

  @Test
  void fullGroupAdmitsOnlyExistingMembers() {
    world.maxMembers = 2;
    world.failOver();
    members.join("a", null);
    members.join("b", "i");
    members.heartbeat("b", "i", ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH);

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.join("c", null).error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.join("c", "j").error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.joinClassic("", null).error());
    assertEquals(ErrorCode.NONE, members.join("a", null).error());
    assertEquals(ErrorCode.NONE, members.join("b2", "i").error());
    members.heartbeat("a", null, -1);
    assertEquals(ErrorCode.NONE, members.join("c", null).error());
  }

  @ParameterizedTest
  @CsvSource({
    "DISABLED, GROUP_ID_NOT_FOUND, CLASSIC",
    "DOWNGRADE, GROUP_ID_NOT_FOUND, CLASSIC",
    "UPGRADE, NONE, CONSUMER",
    "BIDIRECTIONAL, NONE, CONSUMER"
  })
  void migrationPolicyControlsOnlineUpgrade(
      ConsumerGroupOptions.MigrationPolicy policy, ErrorCode error, GroupKind kind) {
    members.createClassicGroup(null);
    restartWith(policy);

    assertEquals(error, members.join("m", null).error());
    assertEquals(kind, members.kind());
  }

  @ParameterizedTest
  @CsvSource({
    "DISABLED, CONSUMER",
    "UPGRADE, CONSUMER",
    "DOWNGRADE, CLASSIC",
    "BIDIRECTIONAL, CLASSIC"
  })
  void migrationPolicyControlsOnlineDowngrade(
      ConsumerGroupOptions.MigrationPolicy policy, GroupKind kind) {
    members.join("m", null);
    members.joinClassic("", null);
    restartWith(policy);

    members.heartbeat("m", null, -1);

    assertEquals(kind, members.kind());
  }

  @ParameterizedTest
  @CsvSource({"DISABLED, INCONSISTENT_GROUP_PROTOCOL", "UPGRADE, NONE", "DOWNGRADE, NONE"})
  void migrationPolicyControlsWhetherClassicMembersCanJoin(
      ConsumerGroupOptions.MigrationPolicy policy, ErrorCode error) {
    restartWith(policy);
    members.join("m", null);

    assertEquals(error, members.joinClassic("", null).error());
  }

  @Test
  void emptyGroupChangesProtocolEvenWithMigrationDisabled() {
    restartWith(ConsumerGroupOptions.MigrationPolicy.DISABLED);
    members.join("m", null);
    members.heartbeat("m", null, -1);

    members.createClassicGroup(null);
    assertEquals(GroupKind.CLASSIC, members.kind());
    world.advanceTime(2 * ConsumerGroupSimulator.SESSION_MS);
    assertEquals(members.allPartitions, members.join("m", null).assignment());
  }

  @Test
  void memberDoesNotGetPartitionsByReportingThemAsOwned() {
    Set<TopicIdPartition> foreign =
        Set.of(new TopicIdPartition(new Uuid(7, 7), 0), new TopicIdPartition(new Uuid(0, 0), -1));
    int first = members.join("m", null).epoch();
    assertEquals(members.allPartitions, members.heartbeat("m", null, first, foreign).assignment());
    int second = members.join("other", null).epoch();
    assertEquals(
        Set.of(), members.heartbeat("other", null, second, members.allPartitions).assignment());

    assertEquals(second, members.heartbeat("m", null, first, foreign).epoch());
    // The previous epoch is accepted only if the member claims no partitions outside its
    // assignment.
    assertEquals(
        ErrorCode.FENCED_MEMBER_EPOCH, members.heartbeat("m", null, first, foreign).error());
    assertEquals(ErrorCode.NONE, members.heartbeat("m", null, first).error());
  }

  private void restartWith(ConsumerGroupOptions.MigrationPolicy policy) {
    world.migration = policy;
    world.failOver();
  }
}
