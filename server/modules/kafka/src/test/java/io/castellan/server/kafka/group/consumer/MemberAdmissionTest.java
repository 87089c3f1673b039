package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which members a consumer group admits, given its size limit, its migration policy and the
 * partitions they claim to own.
 */
class MemberAdmissionTest {
  private final ScriptedConsumerGroupFixture fixture = new ScriptedConsumerGroupFixture();
  private final ConsumerGroupSimulator simulator = fixture.simulator;

  @Test
  void fullGroupAdmitsOnlyExistingMembers() {
    simulator.maxMembers = 2;
    simulator.failOver();
    fixture.join("a", null);
    fixture.join("b", "i");
    fixture.heartbeat("b", "i", MemberAssignment.STATIC_LEAVE_EPOCH);

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, fixture.join("c", null).error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, fixture.join("c", "j").error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, fixture.joinClassic("", null).error());
    assertEquals(ErrorCode.NONE, fixture.join("a", null).error());
    assertEquals(ErrorCode.NONE, fixture.join("b2", "i").error());
    fixture.heartbeat("a", null, -1);
    assertEquals(ErrorCode.NONE, fixture.join("c", null).error());
  }

  @ParameterizedTest
  @CsvSource({
    "DISABLED, GROUP_ID_NOT_FOUND, CLASSIC",
    "DOWNGRADE, GROUP_ID_NOT_FOUND, CLASSIC",
    "UPGRADE, NONE, CONSUMER",
    "BIDIRECTIONAL, NONE, CONSUMER"
  })
  void migrationPolicyControlsOnlineUpgrade(
      ConsumerGroupBrokerConfig.MigrationPolicy policy, ErrorCode error, GroupKind kind) {
    fixture.createClassicGroup(null);
    restartWith(policy);

    assertEquals(error, fixture.join("m", null).error());
    assertEquals(kind, fixture.kind());
  }

  @ParameterizedTest
  @CsvSource({
    "DISABLED, CONSUMER",
    "UPGRADE, CONSUMER",
    "DOWNGRADE, CLASSIC",
    "BIDIRECTIONAL, CLASSIC"
  })
  void migrationPolicyControlsOnlineDowngrade(
      ConsumerGroupBrokerConfig.MigrationPolicy policy, GroupKind kind) {
    fixture.join("m", null);
    fixture.joinClassic("", null);
    restartWith(policy);

    fixture.heartbeat("m", null, -1);

    assertEquals(kind, fixture.kind());
  }

  @ParameterizedTest
  @CsvSource({"DISABLED, INCONSISTENT_GROUP_PROTOCOL", "UPGRADE, NONE", "DOWNGRADE, NONE"})
  void migrationPolicyControlsWhetherClassicMembersCanJoin(
      ConsumerGroupBrokerConfig.MigrationPolicy policy, ErrorCode error) {
    restartWith(policy);
    fixture.join("m", null);

    assertEquals(error, fixture.joinClassic("", null).error());
  }

  @Test
  void emptyGroupCanSwitchRebalanceProtocolWhenOnlineMigrationIsDisabled() {
    restartWith(ConsumerGroupBrokerConfig.MigrationPolicy.DISABLED);
    fixture.join("m", null);
    fixture.heartbeat("m", null, -1);

    fixture.createClassicGroup(null);
    assertEquals(GroupKind.CLASSIC, fixture.kind());
    simulator.advanceTime(2 * ConsumerGroupSimulator.SESSION_MS);
    assertEquals(fixture.allPartitions, fixture.join("m", null).assignment());
  }

  @Test
  void memberDoesNotGetPartitionsByReportingThemAsOwned() {
    Set<TopicIdPartition> foreign =
        Set.of(new TopicIdPartition(new Uuid(7, 7), 0), new TopicIdPartition(new Uuid(0, 0), -1));
    int first = fixture.join("m", null).epoch();
    assertEquals(fixture.allPartitions, fixture.heartbeat("m", null, first, foreign).assignment());
    int second = fixture.join("other", null).epoch();
    assertEquals(
        Set.of(), fixture.heartbeat("other", null, second, fixture.allPartitions).assignment());

    assertEquals(second, fixture.heartbeat("m", null, first, foreign).epoch());
    // A heartbeat with the previous member epoch is accepted only if the member claims no
    // partitions outside its assignment.
    assertEquals(
        ErrorCode.FENCED_MEMBER_EPOCH, fixture.heartbeat("m", null, first, foreign).error());
    assertEquals(ErrorCode.NONE, fixture.heartbeat("m", null, first).error());
  }

  private void restartWith(ConsumerGroupBrokerConfig.MigrationPolicy policy) {
    simulator.migration = policy;
    simulator.failOver();
  }

  @Test
  void upgradeBumpsTheEpochOnce() {
    fixture.createClassicGroup(null);
    assertEquals(2, fixture.join("m", null).epoch());
  }

  @Test
  void refusedUpgradeNamesThePolicy() {
    fixture.createClassicGroup(null);
    restartWith(ConsumerGroupBrokerConfig.MigrationPolicy.DISABLED);
    assertEquals(
        "Cannot upgrade classic group "
            + ConsumerGroupSimulator.GROUP
            + " to consumer group because online upgrade is disabled.",
        fixture.join("m", null).message());
  }
}
