package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which members a consumer group admits, given its size limit, its migration policy and the
 * partitions they claim to own.
 */
class AdmissionTest {
  private final ScriptedMembers members = new ScriptedMembers();
  private final GroupWorld world = members.world;

  @Test
  void fullGroupAdmitsOnlyExistingMembers() {
    world.maxMembers = 2;
    world.failOver();
    members.join("a", null);
    members.join("b", "i");
    members.beat("b", "i", CurrentAssignment.AWAY);

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.join("c", null).error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.join("c", "j").error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, members.joinClassic("", null).error());
    assertEquals(ErrorCode.NONE, members.join("a", null).error());
    assertEquals(ErrorCode.NONE, members.join("b2", "i").error());
    members.beat("a", null, -1);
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
      ConsumerRules.Migration policy, ErrorCode error, GroupKind kind) {
    members.beginClassic(null);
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
  void migrationPolicyControlsOnlineDowngrade(ConsumerRules.Migration policy, GroupKind kind) {
    members.join("m", null);
    members.joinClassic("", null);
    restartWith(policy);

    members.beat("m", null, -1);

    assertEquals(kind, members.kind());
  }

  @ParameterizedTest
  @CsvSource({"DISABLED, INCONSISTENT_GROUP_PROTOCOL", "UPGRADE, NONE", "DOWNGRADE, NONE"})
  void migrationPolicyControlsWhetherClassicMembersCanJoin(
      ConsumerRules.Migration policy, ErrorCode error) {
    restartWith(policy);
    members.join("m", null);

    assertEquals(error, members.joinClassic("", null).error());
  }

  @Test
  void emptyGroupChangesProtocolEvenWithMigrationDisabled() {
    restartWith(ConsumerRules.Migration.DISABLED);
    members.join("m", null);
    members.beat("m", null, -1);

    members.beginClassic(null);
    assertEquals(GroupKind.CLASSIC, members.kind());
    world.pass(2 * GroupWorld.SESSION_MS);
    assertEquals(members.all, members.join("m", null).assignment());
  }

  @Test
  void claimingOwnershipDoesNotGrantPartitions() {
    Set<TopicIdPartition> foreign =
        Set.of(new TopicIdPartition(new Uuid(7, 7), 0), new TopicIdPartition(new Uuid(0, 0), -1));
    int first = members.join("m", null).epoch();
    assertEquals(members.all, members.beat("m", null, first, foreign).assignment());
    int second = members.join("other", null).epoch();
    assertEquals(Set.of(), members.beat("other", null, second, members.all).assignment());

    assertEquals(second, members.beat("m", null, first, foreign).epoch());
    // The previous epoch is accepted only if the member claims no partitions outside its
    // assignment.
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH, members.beat("m", null, first, foreign).error());
    assertEquals(ErrorCode.NONE, members.beat("m", null, first).error());
  }

  private void restartWith(ConsumerRules.Migration policy) {
    world.migration = policy;
    world.failOver();
  }
}
