package io.castellan.server.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Two shards share a budget of 100,000 bytes, and a member of the first shard holds 60,000 of them.
 */
class MemberMetadataBudgetTest {
  private static final GroupSettings SETTINGS = new GroupSettings(10, 60_000, 0, 5, 8, 60_000);
  private static final int SESSION_MS = 100;

  private final MemberMetadataBudget budget =
      new MemberMetadataBudget(100_000, new AtomicLong()::addAndGet);
  private final GroupShard first = shard();
  private final GroupShard second = shard();
  private String holder = "";

  private GroupShard shard() {
    GroupShard shard =
        new GroupShard(
            new ClassicGroups(SETTINGS, () -> "suffix"),
            60_000,
            Map.of(),
            GroupEvents.IGNORED,
            () -> ErrorCode.NONE,
            budget);
    shard.onLoaded(0, PendingRecords.NONE, 0, new Effects());
    return shard;
  }

  private static JoinResult join(GroupShard shard, String groupId, String memberId, int bytes) {
    List<Protocol> protocols = List.of(new Protocol("range", Bytes.wrap(new byte[bytes])));
    JoinRequest request =
        new JoinRequest(
            memberId,
            null,
            "client",
            "/127.0.0.1",
            SESSION_MS,
            300,
            "other",
            protocols,
            false,
            true);
    List<JoinResult> results = new ArrayList<>();
    Effects out = new Effects();
    shard.classic().join(groupId, request, results::add, 0, out);
    out.answers().forEach(Runnable::run);
    return results.get(0);
  }

  private ErrorCode joinSecond(int bytes) {
    return join(second, "b", "", bytes).error();
  }

  @BeforeEach
  void fillTheBudget() {
    JoinResult joined = join(first, "a", "", 60_000);
    assertEquals(ErrorCode.NONE, joined.error());
    holder = joined.memberId();
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, joinSecond(60_000));
  }

  @Test
  void fullBudgetAdmitsSmallJoinsAndRejoinsThatDoNotGrow() {
    assertEquals(ErrorCode.NONE, join(first, "a", holder, 99_990).error());
    assertEquals(ErrorCode.NONE, joinSecond(16_000));
    assertEquals(ErrorCode.NONE, join(first, "a", holder, 99_990).error());
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, join(first, "a", holder, 100_001).error());
  }

  @Test
  void rejoinWithSmallerMetadataFreesBudget() {
    assertEquals(ErrorCode.NONE, join(first, "a", holder, 10).error());
    assertEquals(ErrorCode.NONE, joinSecond(60_000));
  }

  @Test
  void leavingFreesTheBudget() {
    first.classic().leave("a", holder, null, error -> {}, 0, new Effects());
    assertEquals(ErrorCode.NONE, joinSecond(60_000));
  }

  @Test
  void sessionExpirationFreesBudget() {
    first.onTime(SESSION_MS + 1, new Effects());
    assertEquals(ErrorCode.NONE, joinSecond(60_000));
  }

  @Test
  void unloadingTheShardFreesTheBudget() {
    first.onUnloaded(0, new Effects());
    assertEquals(ErrorCode.NONE, joinSecond(60_000));
  }
}
