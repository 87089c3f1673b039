package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests classic protocol members in a consumer group. */
class ClassicMemberAdapterTest {
  private final ConsumerGroupSimulator simulator =
      new ConsumerGroupSimulator(1, InjectedConsumerGroupBug.NONE);

  @Test
  void joinDuringADowngradeReachesTheClassicGroup() {
    ScriptedConsumerGroupFixture group = new ScriptedConsumerGroupFixture();
    String memberId = group.createClassicGroup(null);
    group.join("m", null);
    group.send("m", null, -1, Set.of());
    group.simulator.completeNextAppend();
    assertEquals(GroupKind.CONSUMER, group.kind(), "the downgrade is still being written");

    assertEquals(ErrorCode.NONE, group.joinClassic(memberId, null).error());
    assertEquals(GroupKind.CLASSIC, group.kind());
  }

  @Test
  void rejectsClientIdTooLongForMemberId() {
    simulator.faultsDisabled = true;
    SimulatedKip848Consumer consumer =
        new SimulatedKip848Consumer(simulator, "m", List.of("a"), "");
    while (consumer.ownedPartitions().isEmpty()) {
      consumer.step();
      simulator.step();
    }
    assertNotNull(simulator.group());

    assertEquals(List.of(ErrorCode.INVALID_REQUEST), join("c".repeat(Short.MAX_VALUE)));
    assertEquals(List.of(ErrorCode.NONE), join("c"));
  }

  /**
   * A cooperative member (KIP-429) keeps consuming its partitions after it sends JoinGroup. It
   * learns which ones to revoke only from its SyncGroup response.
   */
  @Test
  void upgradeDoesNotReassignPartitionsOwnedByCooperativeMember() {
    simulator.faultsDisabled = true;
    assertEquals(List.of(ErrorCode.NONE), join("c", 0, 1, 2, 3));

    SimulatedKip848Consumer consumer =
        new SimulatedKip848Consumer(simulator, "m", List.of("a"), "");
    long untilMs = simulator.nowMs + ConsumerGroupSimulator.SESSION_MS / 2;
    while (simulator.nowMs < untilMs) {
      consumer.step();
      simulator.step();
    }
    assertNotNull(simulator.group());
    assertEquals(Set.of(), consumer.ownedPartitions());
  }

  /**
   * Sends a JoinGroup request and returns the response errors.
   *
   * @param owned the partitions of topic a that the member reports owning
   */
  private List<ErrorCode> join(String clientId, Integer... owned) {
    Bytes subscription =
        Bytes.wrap(
            GroupRecordSerde.serialize(
                1,
                new ConsumerProtocol.Subscription(
                    List.of("a"),
                    null,
                    List.of(new ConsumerProtocol.TopicPartitions("a", List.of(owned))),
                    -1,
                    null)));
    ClassicJoinGroupRequest request =
        new ClassicJoinGroupRequest(
            "",
            null,
            clientId,
            "/127.0.0.1",
            ConsumerGroupSimulator.SESSION_MS,
            ConsumerGroupSimulator.SESSION_MS,
            "consumer",
            List.of(new JoinGroupProtocol("range", subscription)),
            false,
            false);
    List<ClassicJoinGroupResult> responses = new ArrayList<>();
    simulator.withShard((shard, out) ->
        shard
            .classic()
            .join(ConsumerGroupSimulator.GROUP, request, responses::add, simulator.nowMs, out));
    while (!simulator.isIdle()) {
      simulator.step();
    }
    return responses.stream().map(ClassicJoinGroupResult::error).toList();
  }
}
