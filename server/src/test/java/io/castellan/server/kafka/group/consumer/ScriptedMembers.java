package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.group.classic.SyncRequest;
import io.castellan.server.kafka.group.classic.SyncResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Consumers of topic a whose requests are scripted by a test. The log replay is verified after each
 * request.
 */
final class ScriptedMembers {
  static final int REBALANCE_MS = 10_000;

  final GroupWorld world = new GroupWorld(1, GroupMutation.NONE);

  /** All four partitions of topic a. */
  final Set<TopicIdPartition> all =
      EmbeddedProtocol.byId(
          List.of(new ConsumerProtocol.TopicPartitions("a", List.of(0, 1, 2, 3))), world.image());

  private final Bytes subscription =
      Bytes.wrap(
          RecordForm.bytes(
              1, new ConsumerProtocol.Subscription(List.of("a"), null, List.of(), -1, null)));

  ScriptedMembers() {
    world.calm = true;
    world.assignmentIntervalMs = 0;
  }

  GroupKind kind() {
    return requireNonNull(world.anyGroup()).kind();
  }

  HeartbeatResult join(String memberId, @Nullable String instanceId) {
    return beat(memberId, instanceId, 0);
  }

  HeartbeatResult beat(String memberId, @Nullable String instanceId, int epoch) {
    return beat(memberId, instanceId, epoch, Set.of());
  }

  HeartbeatResult beat(
      String memberId, @Nullable String instanceId, int epoch, Set<TopicIdPartition> owned) {
    return only(send(memberId, instanceId, epoch, owned));
  }

  /**
   * Sends a heartbeat without completing its append, and returns the list that will receive the
   * response.
   */
  List<HeartbeatResult> send(
      String memberId, @Nullable String instanceId, int epoch, Set<TopicIdPartition> owned) {
    HeartbeatRequest request =
        new HeartbeatRequest(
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
    List<HeartbeatResult> answers = new ArrayList<>();
    world.askShard(
        (shard, out) ->
            shard.ask(
                GroupWorld.GROUP,
                GroupKind.CONSUMER,
                ConsumerGroup.class,
                epoch == 0,
                group -> group.heartbeat(request, answers::add, world.nowMs, out),
                error -> answers.add(HeartbeatResult.refused(error, null)),
                world.nowMs,
                out));
    return answers;
  }

  /** Sends a JoinGroup request. The member id is empty for a new member. */
  JoinResult joinClassic(String memberId, @Nullable String instanceId) {
    JoinRequest request =
        new JoinRequest(
            memberId,
            instanceId,
            "c",
            "/127.0.0.1",
            GroupWorld.SESSION_MS,
            REBALANCE_MS,
            "consumer",
            List.of(new Protocol("range", subscription)),
            false,
            false);
    List<JoinResult> answers = new ArrayList<>();
    world.askShard(
        (shard, out) ->
            shard.classic().join(GroupWorld.GROUP, request, answers::add, world.nowMs, out));
    return only(answers);
  }

  /** Creates a classic group whose only member owns all partitions, and returns its member id. */
  String beginClassic(@Nullable String instanceId) {
    JoinResult joined = joinClassic("", instanceId);
    SyncRequest request =
        new SyncRequest(
            joined.memberId(),
            instanceId,
            joined.generation(),
            null,
            null,
            Map.of(
                joined.memberId(), EmbeddedProtocol.assignment(all, subscription, world.image())));
    List<SyncResult> answers = new ArrayList<>();
    world.askShard(
        (shard, out) ->
            shard.classic().sync(GroupWorld.GROUP, request, answers::add, world.nowMs, out));
    assertEquals(ErrorCode.NONE, only(answers).error());
    return joined.memberId();
  }

  private <T> T only(List<T> answers) {
    world.pass(0);
    world.checkReplay();
    assertEquals(1, answers.size());
    return answers.get(0);
  }
}
