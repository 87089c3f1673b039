package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.DamagedLog;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests loading a group log with missing, corrupt or swapped records, as a client with write access
 * to the topic could produce. Records that can be parsed must not crash the coordinator, because
 * they would crash every successor too.
 */
class DamagedRecordsTest {
  private static final int LOGS = Integer.getInteger("castellan.seeds", 50) * 20;

  @Test
  void coordinatorSurvivesCorruptGroupRecords() {
    List<List<CoordinatorRecord>> logs = new ArrayList<>();
    for (int seed = 0; seed < 20; seed++) {
      logs.add(lived(seed));
    }
    int read = 0;
    for (int seed = 0; seed < LOGS; seed++) {
      Random random = new Random(seed);
      GroupWorld world = new GroupWorld(seed, GroupMutation.NONE);
      GroupShard shard = world.empty();
      for (CoordinatorRecord record : DamagedLog.of(logs.get(seed % logs.size()), random)) {
        byte[] value = record.value();
        try {
          shard.replay(
              ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), 1);
          read++;
        } catch (RuntimeException e) {
          // the shard runtime skips unreadable records
        }
      }
      try {
        live(shard, world.nowMs);
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertTrue(read > LOGS);
  }

  /** Returns the compacted log of a group that had both classic and consumer protocol members. */
  private static List<CoordinatorRecord> lived(long seed) {
    GroupWorld world = new GroupWorld(seed, GroupMutation.NONE);
    List<SimulatedReader> members = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      members.add(
          i % 2 == 0 && seed % 3 > 0
              ? new SimulatedClassicMember(world, "m" + i, false)
              : new SimulatedMember(world, "m" + i, List.of("a"), i == 1 ? "b" : ""));
    }
    for (int step = 0; step < 600; step++) {
      members.get(world.random.nextInt(members.size())).step();
      world.step();
    }
    members.forEach(SimulatedReader::commit);
    for (int step = 0; step < 20; step++) {
      world.step();
    }
    return world.records();
  }

  /** Sends every kind of request to every group while time advances. */
  private void live(GroupShard shard, long startMs) {
    ArrayDeque<Effects> open = new ArrayDeque<>();
    Effects first = new Effects();
    shard.onLoaded(0, PendingRecords.NONE, startMs, first);
    open.add(first);
    long nowMs = startMs;
    for (int round = 0; round < 30; round++) {
      for (Group group : shard.groups()) {
        open.add(ask(shard, group, nowMs, round));
      }
      nowMs += 10_000;
      Effects later = new Effects();
      shard.onTime(nowMs, later);
      open.add(later);
      while (!open.isEmpty()) {
        Effects out = open.remove();
        out.answers().forEach(Runnable::run);
        for (Effects.Append append : out.appends()) {
          Effects next = new Effects();
          append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
          open.add(next);
        }
      }
    }
  }

  private Effects ask(GroupShard shard, Group group, long nowMs, int round) {
    Effects out = new Effects();
    group.stateText();
    group.subscribedTopics();
    group.retention().sinceMs("a", 1);
    shard.offsets(group.id());
    if (group instanceof ClassicGroup classic) {
      classic
          .describe()
          .members()
          .forEach(
              member ->
                  shard
                      .classic()
                      .heartbeat(group.id(), member.memberId(), null, classic.generation(), nowMs));
    }
    if (group instanceof ConsumerGroup consumer) {
      consumer.describe(description -> {}, error -> {}, nowMs, out);
      for (Map.Entry<String, MemberMetadata> member :
          Map.copyOf(consumer.tables.members.rows()).entrySet()) {
        if (round < 10) {
          beat(shard, group.id(), member.getKey(), consumer, nowMs, out);
        }
      }
    }
    beat(shard, group.id(), "new", null, nowMs, out);
    return out;
  }

  private static void beat(
      GroupShard shard,
      String groupId,
      String memberId,
      @Nullable ConsumerGroup known,
      long nowMs,
      Effects out) {
    HeartbeatRequest request =
        new HeartbeatRequest(
            memberId,
            known == null ? 0 : known.tables.current(memberId).epoch(),
            null,
            null,
            "c",
            "/h",
            1000,
            known == null ? List.of("a", "b") : null,
            null,
            null,
            known == null ? Set.of() : known.tables.current(memberId).has().keySet(),
            topic -> true);
    shard.ask(
        groupId,
        GroupKind.CONSUMER,
        ConsumerGroup.class,
        known == null,
        group -> group.heartbeat(request, answer -> {}, nowMs, out),
        error -> {},
        nowMs,
        out);
  }
}
