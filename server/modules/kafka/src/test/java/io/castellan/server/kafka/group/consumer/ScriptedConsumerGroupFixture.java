package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group on topic "a" whose requests the test sends one by one. After each request, the
 * fixture checks that replaying the log yields the coordinator's state.
 */
final class ScriptedConsumerGroupFixture {
  static final int REBALANCE_MS = 10_000;

  final ConsumerGroupSimulator simulator =
      new ConsumerGroupSimulator(1, InjectedConsumerGroupBug.NONE);

  /** All four partitions of the test topic "a". */
  final Set<TopicIdPartition> allPartitions =
      ConsumerProtocolSerde.toTopicIdPartitions(
          List.of(new ConsumerProtocol.TopicPartitions("a", List.of(0, 1, 2, 3))),
          simulator.image());

  private final Bytes subscription =
      Bytes.wrap(
          GroupRecordSerde.serialize(
              1, new ConsumerProtocol.Subscription(List.of("a"), null, List.of(), -1, null)));

  ScriptedConsumerGroupFixture() {
    simulator.faultsDisabled = true;
    simulator.assignmentIntervalMs = 0;
  }

  GroupKind kind() {
    return requireNonNull(simulator.anyGroup()).kind();
  }

  HeartbeatResult join(String memberId, @Nullable String instanceId) {
    return heartbeat(memberId, instanceId, 0);
  }

  HeartbeatResult heartbeat(String memberId, @Nullable String instanceId, int epoch) {
    return heartbeat(memberId, instanceId, epoch, Set.of());
  }

  HeartbeatResult heartbeat(
      String memberId, @Nullable String instanceId, int epoch, Set<TopicIdPartition> owned) {
    return awaitSingleResponse(send(memberId, instanceId, epoch, owned));
  }

  /**
   * Sends a heartbeat but leaves the resulting log write pending. Returns a list to which the
   * response is added when it arrives.
   */
  List<HeartbeatResult> send(
      String memberId, @Nullable String instanceId, int epoch, Set<TopicIdPartition> owned) {
    ConsumerHeartbeatRequest request =
        new ConsumerHeartbeatRequest(
            memberId,
            epoch,
            instanceId,
            null,
            "c",
            "/127.0.0.1",
            REBALANCE_MS,
            List.of("a"),
            null,
            null,
            owned,
            topic -> true);
    List<HeartbeatResult> responses = new ArrayList<>();
    simulator.withShard((shard, out) ->
        shard.withGroup(
            ConsumerGroupSimulator.GROUP,
            GroupKind.CONSUMER,
            ConsumerGroup.class,
            epoch == 0,
            group -> group.heartbeat(request, responses::add, simulator.nowMs, out),
            error -> responses.add(HeartbeatResult.forError(error)),
            simulator.nowMs,
            out));
    return responses;
  }

  /** Sends a JoinGroup request. The member id is empty for a new member. */
  ClassicJoinGroupResult joinClassic(String memberId, @Nullable String instanceId) {
    ClassicJoinGroupRequest request =
        new ClassicJoinGroupRequest(
            memberId,
            instanceId,
            "c",
            "/127.0.0.1",
            ConsumerGroupSimulator.SESSION_MS,
            REBALANCE_MS,
            "consumer",
            List.of(new JoinGroupProtocol("range", subscription)),
            false,
            false);
    List<ClassicJoinGroupResult> responses = new ArrayList<>();
    simulator.withShard((shard, out) ->
        shard
            .classic()
            .join(ConsumerGroupSimulator.GROUP, request, responses::add, simulator.nowMs, out));
    return awaitSingleResponse(responses);
  }

  /** Creates a classic group whose only member owns all partitions, and returns its member id. */
  String createClassicGroup(@Nullable String instanceId) {
    ClassicJoinGroupResult joined = joinClassic("", instanceId);
    ClassicSyncGroupRequest request =
        new ClassicSyncGroupRequest(
            joined.memberId(),
            instanceId,
            joined.generation(),
            null,
            null,
            Map.of(
                joined.memberId(),
                ConsumerProtocolSerde.assignment(allPartitions, subscription, simulator.image())));
    List<ClassicSyncGroupResult> responses = new ArrayList<>();
    simulator.withShard((shard, out) ->
        shard
            .classic()
            .sync(ConsumerGroupSimulator.GROUP, request, responses::add, simulator.nowMs, out));
    assertEquals(ErrorCode.NONE, awaitSingleResponse(responses).error());
    return joined.memberId();
  }

  private <T> T awaitSingleResponse(List<T> responses) {
    simulator.advanceTime(0);
    simulator.checkReplay();
    assertEquals(1, responses.size());
    return responses.get(0);
  }
}
