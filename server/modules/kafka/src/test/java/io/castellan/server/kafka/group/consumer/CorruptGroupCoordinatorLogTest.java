package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorLogCorruptor;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupKind;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests loading a group log with missing, corrupt or swapped records, which a client with write
 * access to the topic could produce. No parseable record may crash the coordinator, because every
 * coordinator that takes over would load the same record and crash too.
 */
class CorruptGroupCoordinatorLogTest {
  private static final int LOGS = Integer.getInteger("castellan.seeds", 50) * 20;

  @Test
  @Tag("slow")
  void coordinatorSurvivesCorruptGroupRecords() {
    List<List<CoordinatorRecord>> logs = new ArrayList<>();
    for (int seed = 0; seed < 20; seed++) {
      logs.add(simulatedLog(seed));
    }
    int replayed = 0;
    for (int seed = 0; seed < LOGS; seed++) {
      Random random = new Random(seed);
      ConsumerGroupSimulator simulator =
          new ConsumerGroupSimulator(seed, InjectedConsumerGroupBug.NONE);
      GroupCoordinatorShard shard = simulator.newShard();
      for (CoordinatorRecord record :
          CoordinatorLogCorruptor.corrupt(logs.get(seed % logs.size()), random)) {
        byte[] value = record.value();
        try {
          shard.replay(
              ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), 1);
          replayed++;
        } catch (RuntimeException e) {
          // Skip the unreadable record, as the coordinator runtime does.
        }
      }
      try {
        exercise(shard, simulator.nowMs);
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertTrue(replayed > LOGS);
  }

  /** Returns the compacted log of a group that had both classic and consumer protocol members. */
  private static List<CoordinatorRecord> simulatedLog(long seed) {
    ConsumerGroupSimulator simulator =
        new ConsumerGroupSimulator(seed, InjectedConsumerGroupBug.NONE);
    List<SimulatedGroupConsumer> members = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      members.add(
          i % 2 == 0 && seed % 3 > 0
              ? new SimulatedClassicConsumer(simulator, "m" + i, false)
              : new SimulatedKip848Consumer(simulator, "m" + i, List.of("a"), i == 1 ? "b" : ""));
    }
    for (int step = 0; step < 600; step++) {
      members.get(simulator.random.nextInt(members.size())).step();
      simulator.step();
    }
    members.forEach(SimulatedGroupConsumer::commit);
    for (int step = 0; step < 20; step++) {
      simulator.step();
    }
    return simulator.records();
  }

  /** Sends every kind of request to every group while time advances. */
  private void exercise(GroupCoordinatorShard shard, long startMs) {
    ArrayDeque<CoordinatorResult> pendingEffects = new ArrayDeque<>();
    CoordinatorResult first = new CoordinatorResult();
    shard.onLoaded(0, OpenTxnKeys.NONE, startMs, first);
    pendingEffects.add(first);
    long nowMs = startMs;
    for (int round = 0; round < 30; round++) {
      for (Group group : shard.groups()) {
        pendingEffects.add(sendRequests(shard, group, nowMs, round));
      }
      nowMs += 10_000;
      CoordinatorResult later = new CoordinatorResult();
      shard.onTime(nowMs, later);
      pendingEffects.add(later);
      while (!pendingEffects.isEmpty()) {
        CoordinatorResult out = pendingEffects.remove();
        out.responses().forEach(Runnable::run);
        for (CoordinatorResult.Append append : out.appends()) {
          CoordinatorResult next = new CoordinatorResult();
          append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
          pendingEffects.add(next);
        }
      }
    }
  }

  private CoordinatorResult sendRequests(
      GroupCoordinatorShard shard, Group group, long nowMs, int round) {
    CoordinatorResult out = new CoordinatorResult();
    group.stateAsString();
    group.subscribedTopics();
    group.retention().retentionStartMs("a", 1);
    shard.offsets(group.id());
    if (group instanceof ClassicGroup classic) {
      classic
          .describe()
          .members()
          .forEach(member ->
              shard
                  .classic()
                  .heartbeat(group.id(), member.memberId(), null, classic.generation(), nowMs));
    }
    if (group instanceof ConsumerGroup consumer) {
      consumer.describe(description -> {}, error -> {}, nowMs, out);
      for (Map.Entry<String, ConsumerGroupMember> member :
          Map.copyOf(consumer.members.rows()).entrySet()) {
        if (round < 10) {
          heartbeat(shard, group.id(), member.getKey(), consumer, nowMs, out);
        }
      }
    }
    heartbeat(shard, group.id(), "new", null, nowMs, out);
    return out;
  }

  private static void heartbeat(
      GroupCoordinatorShard shard,
      String groupId,
      String memberId,
      @Nullable ConsumerGroup existingGroup,
      long nowMs,
      CoordinatorResult out) {
    ConsumerHeartbeatRequest request =
        new ConsumerHeartbeatRequest(
            memberId,
            existingGroup == null ? 0 : existingGroup.current(memberId).epoch(),
            null,
            null,
            "c",
            "/h",
            1000,
            existingGroup == null ? List.of("a", "b") : null,
            null,
            null,
            existingGroup == null ? Set.of() : existingGroup.current(memberId).assigned().keySet(),
            topic -> true);
    shard.withGroup(
        groupId,
        GroupKind.CONSUMER,
        ConsumerGroup.class,
        existingGroup == null,
        group -> group.heartbeat(request, response -> {}, nowMs, out),
        error -> {},
        nowMs,
        out);
  }
}
