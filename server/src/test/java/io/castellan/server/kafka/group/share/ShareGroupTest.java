package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests share group membership and state initialization over a log whose appends can fail. */
class ShareGroupTest {
  private static final int SESSION_MS = 1_000;
  private static final int PARTITIONS = 4;

  private final List<CoordinatorRecord> log = new ArrayList<>();
  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
  private final ArrayDeque<Set<TopicIdPartition>> asked = new ArrayDeque<>();
  private final ArrayDeque<Set<TopicIdPartition>> ended = new ArrayDeque<>();
  private ClusterImage cluster = cluster();
  private final Map<String, ShareHeartbeatResult> told = new TreeMap<>();
  private long nowMs = 1;
  private ShareGroup group = fresh();

  private static ClusterImage cluster() {
    ClusterDelta delta = new ClusterDelta();
    delta.putTopic(
        new TopicImage(
            "t",
            new Uuid(1, 2),
            IntStream.range(0, PARTITIONS)
                .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                .toList()));
    return ClusterImage.empty("c").apply(delta);
  }

  private ShareGroup fresh() {
    GroupStates states =
        new GroupStates() {
          @Override
          public void begin(
              String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
            asked.add(Set.copyOf(startOffsets.keySet()));
          }

          @Override
          public void end(String groupId, Set<TopicIdPartition> partitions) {
            ended.add(partitions);
          }
        };
    ModernGroup.Seat seat =
        new ModernGroup.Seat() {
          @Override
          public void rearm() {}

          @Override
          public void leaveTo(Group successor) {}
        };
    MemberTimes times = new MemberTimes(SESSION_MS, 100);
    return new ShareGroup("g", new ShareRules(10, id -> times, () -> cluster, states), seat);
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    appends.addAll(out.appends());
  }

  private void beat(String memberId, int epoch) {
    Effects out = new Effects();
    group.heartbeat(
        new ShareHeartbeat(memberId, epoch, null, "c", "/h", epoch == 0 ? List.of("t") : null),
        result -> told.put(memberId, result),
        nowMs,
        out);
    carryOut(out);
  }

  private void write(ErrorCode outcome) {
    Effects.Append append = appends.poll();
    if (append != null) {
      if (outcome == ErrorCode.NONE) {
        log.addAll(append.records());
      }
      Effects next = new Effects();
      append.whenCommitted().onCommitted(outcome, nowMs, next);
      carryOut(next);
    }
  }

  private void completeInitialization() {
    Set<TopicIdPartition> partitions = asked.poll();
    if (partitions != null) {
      Effects out = new Effects();
      group.onBegun(partitions, nowMs, out);
      carryOut(out);
    }
  }

  private void passTime(int ms) {
    nowMs += ms;
    if (group.wakeAtMs() <= nowMs) {
      Effects out = new Effects();
      group.onTime(nowMs, out);
      carryOut(out);
    }
  }

  private ShareGroup replayed() {
    ShareGroup read = fresh();
    for (CoordinatorRecord record : log) {
      ByteBuf key = Unpooled.wrappedBuffer(record.key());
      short kind = key.readShort();
      assertEquals("g", text(key));
      byte[] value = record.value();
      read.load(
          kind,
          key.isReadable() ? text(key) : "",
          value == null ? null : Unpooled.wrappedBuffer(value));
    }
    return read;
  }

  private static String text(ByteBuf in) {
    return in.readCharSequence(in.readUnsignedShort(), StandardCharsets.UTF_8).toString();
  }

  @Test
  void assignsPartitionsOnlyAfterStateIsInitialized() {
    beat("a", 0);
    write(ErrorCode.NONE);
    ShareHeartbeatResult first = told.getOrDefault("a", ShareGroup.unknown("a"));
    assertEquals(Set.of(), first.assignment());

    completeInitialization();
    write(ErrorCode.NONE);
    beat("a", first.epoch());
    write(ErrorCode.NONE);

    ShareHeartbeatResult second = told.getOrDefault("a", ShareGroup.unknown("a"));
    assertTrue(second.epoch() > first.epoch());
    assertEquals(PARTITIONS, Set.copyOf(group.describe().members().get(0).has()).size());
  }

  @Test
  void keepsShareStateAfterLastMemberLeaves() {
    beat("a", 0);
    write(ErrorCode.NONE);
    completeInitialization();
    write(ErrorCode.NONE);
    beat("a", -1);
    write(ErrorCode.NONE);

    assertTrue(group.isEmpty());
    assertTrue(group.expectsMembers());
  }

  @Test
  void doesNotRevokePartitionsBeforeMetadataArrives() {
    beat("a", 0);
    write(ErrorCode.NONE);
    completeInitialization();
    write(ErrorCode.NONE);
    beat("b", 0);
    write(ErrorCode.NONE);
    cluster = ClusterImage.empty("c"); // as on a broker that has just started

    beat("b", -1);
    write(ErrorCode.NONE);
    assertFalse(group.tables.target("a").isEmpty());

    cluster = cluster();
    beat("a", epochOf("a"));
    write(ErrorCode.NONE);
    assertEquals(PARTITIONS, group.tables.target("a").size());
  }

  @Test
  void doesNotReinitializePartitionWhoseOffsetWasAltered() {
    beat("a", 0);
    write(ErrorCode.NONE);
    Set<TopicIdPartition> all = asked.remove();
    Effects out = new Effects();
    group.remember(new Uuid(1, 2), "t", Set.of(0), error -> {}, nowMs, out);
    carryOut(out);
    write(ErrorCode.NONE);
    asked.clear();
    nowMs += SESSION_MS;
    beat("a", -1);
    write(ErrorCode.NONE);

    Set<TopicIdPartition> rest = new HashSet<>(all);
    rest.remove(new TopicIdPartition(new Uuid(1, 2), 0));
    assertEquals(rest, asked.remove());
  }

  @Test
  void tombstonesCoverRecordsOfTimedOutJoin() {
    beat("a", 0);
    Set<Bytes> keys = keys(appends.element().records());
    write(ErrorCode.REQUEST_TIMED_OUT);

    assertTrue(group.isEmpty());
    assertEquals(keys, keys(group.tombstones()));
  }

  /** Otherwise the shard's timer would spin and starve the append completion. */
  @Test
  void timerIsNotDueWhileWriteIsInFlight() {
    beat("a", 0);
    write(ErrorCode.NONE);
    beat("b", 0);
    passTime(SESSION_MS); // the initialization request gets no response
    assertTrue(group.wakeAtMs() > nowMs);
    write(ErrorCode.NONE);
    write(ErrorCode.NONE);
    assertEquals(2, asked.size(), "the initialization is retried");
  }

  /** Otherwise a new group with the same id would inherit the old progress. */
  @Test
  void deletesGroupOnlyAfterShareStateIsDeleted() {
    beat("a", 0);
    write(ErrorCode.NONE);
    completeInitialization();
    write(ErrorCode.NONE);
    beat("a", -1);
    write(ErrorCode.NONE);
    List<ErrorCode> outcomes = new ArrayList<>();

    release(outcomes);
    assertEquals(
        List.of(), List.copyOf(ended), "no delete request is sent before the change is committed");
    write(ErrorCode.NONE);
    Set<TopicIdPartition> all = ended.remove();
    assertEquals(PARTITIONS, all.size());
    assertEquals(group.tables.states.get(), replayed().tables.states.get());
    onEnded(Set.of());
    assertEquals(List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE), outcomes);

    passTime(SESSION_MS);
    assertEquals(all, ended.remove(), "the deletion is retried");
    release(outcomes);
    write(ErrorCode.NONE);
    onEnded(all);
    write(ErrorCode.NONE);
    assertEquals(List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.NONE), outcomes);
    assertFalse(group.expectsMembers());
  }

  @Test
  void deletesShareStateOfDeletedTopic() {
    beat("a", 0);
    write(ErrorCode.NONE);
    completeInitialization();
    write(ErrorCode.NONE);
    Effects out = new Effects();
    group.onTopicsGone(Set.of(new Uuid(1, 2)), nowMs, out);
    carryOut(out);
    write(ErrorCode.NONE);
    assertEquals(PARTITIONS, ended.element().size());
    assertEquals(Map.of(), group.begun());
  }

  private void release(List<ErrorCode> outcomes) {
    Effects out = new Effects();
    group.release((error, laterMs, next) -> outcomes.add(error), nowMs, out);
    carryOut(out);
  }

  private void onEnded(Set<TopicIdPartition> partitions) {
    Effects out = new Effects();
    group.onEnded(partitions, nowMs, out);
    carryOut(out);
  }

  private static Set<Bytes> keys(List<CoordinatorRecord> records) {
    return records.stream().map(record -> Bytes.wrap(record.key())).collect(Collectors.toSet());
  }

  @Test
  void assignsEveryPartitionAndMemberDespiteAppendFailures() {
    for (int seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      log.clear();
      appends.clear();
      asked.clear();
      told.clear();
      group = fresh();
      Map<String, Integer> members = new HashMap<>();
      for (int step = 0; step < 600; step++) {
        boolean calm = step > 400;
        int what = random.nextInt(10);
        if (what == 0 && !calm && members.size() < 7) {
          members.put("m" + step, 0);
        } else if (what == 1 && !calm && members.size() > 1) {
          String gone = members.keySet().iterator().next();
          members.remove(gone);
          beat(gone, -1);
        } else if (what < 5) {
          write(calm || random.nextInt(5) > 0 ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS);
        } else if (what == 5) {
          completeInitialization();
        } else {
          members.replaceAll((id, epoch) -> told.containsKey(id) ? epochOf(id) : epoch);
          members.forEach(this::beat);
        }
        passTime(random.nextInt(30));
        if (appends.isEmpty() && step % 20 == 0) {
          assertEquals(group.describe(), replayed().describe(), "seed " + seed);
        }
      }
      Set<TopicIdPartition> read = new HashSet<>();
      for (ShareDescription.Member member : group.describe().members()) {
        assertFalse(member.has().isEmpty(), "seed " + seed);
        read.addAll(member.has());
      }
      assertEquals(
          members.isEmpty() ? 0 : PARTITIONS,
          read.size(),
          "seed "
              + seed
              + group.describe()
              + group.begun()
              + group.tables.targets.rows()
              + members
              + asked
              + appends);
    }
  }

  /** Returns the member's last epoch, or 0 to rejoin after an error. */
  private int epochOf(String memberId) {
    ShareHeartbeatResult last = told.get(memberId);
    return last == null || last.error() != ErrorCode.NONE ? 0 : last.epoch();
  }
}
