package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests classic protocol members in a consumer group. */
class ClassicMembersTest {
  private final GroupWorld world = new GroupWorld(1, GroupMutation.NONE);

  @Test
  void rejectsClientIdTooLongForMemberId() {
    world.calm = true;
    SimulatedMember modern = new SimulatedMember(world, "m", List.of("a"), "");
    while (modern.reads().isEmpty()) {
      modern.step();
      world.step();
    }
    assertNotNull(world.group());

    assertEquals(List.of(ErrorCode.INVALID_REQUEST), join("c".repeat(Short.MAX_VALUE)));
    assertEquals(List.of(ErrorCode.NONE), join("c"));
  }

  /**
   * Under KIP-429, a member that has joined learns which partitions to revoke only from its
   * SyncGroup response.
   */
  @Test
  void upgradeDoesNotReassignPartitionsOwnedByCooperativeMember() {
    world.calm = true;
    assertEquals(List.of(ErrorCode.NONE), join("c", 0, 1, 2, 3));

    SimulatedMember modern = new SimulatedMember(world, "m", List.of("a"), "");
    long untilMs = world.nowMs + GroupWorld.SESSION_MS / 2;
    while (world.nowMs < untilMs) {
      modern.step();
      world.step();
    }
    assertNotNull(world.group());
    assertEquals(Set.of(), modern.reads());
  }

  /**
   * Sends a JoinGroup request and returns the response errors.
   *
   * @param owned the partitions of topic a that the member reports owning
   */
  private List<ErrorCode> join(String clientId, Integer... owned) {
    Bytes subscription =
        Bytes.wrap(
            RecordForm.bytes(
                1,
                new ConsumerProtocol.Subscription(
                    List.of("a"),
                    null,
                    List.of(new ConsumerProtocol.TopicPartitions("a", List.of(owned))),
                    -1,
                    null)));
    JoinRequest request =
        new JoinRequest(
            "",
            null,
            clientId,
            "/127.0.0.1",
            GroupWorld.SESSION_MS,
            GroupWorld.SESSION_MS,
            "consumer",
            List.of(new Protocol("range", subscription)),
            false,
            false);
    List<JoinResult> answers = new ArrayList<>();
    world.askShard(
        (shard, out) ->
            shard.classic().join(GroupWorld.GROUP, request, answers::add, world.nowMs, out));
    while (!world.isQuiet()) {
      world.step();
    }
    return answers.stream().map(JoinResult::error).toList();
  }
}
