package io.castellan.server.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the JoinGroup metadata budget. Two shards share 100,000 bytes, and a member on the first
 * shard holds 60,000 of them.
 */
class JoinMetadataLimiterTest {
  private static final GroupCoordinatorOptions OPTIONS =
      new GroupCoordinatorOptions(10, 60_000, 0, 5, 8, 60_000, false);
  private static final int SESSION_MS = 100;

  private final JoinMetadataLimiter budget =
      new JoinMetadataLimiter(100_000, new AtomicLong()::addAndGet);
  private final GroupCoordinatorShard firstShard = shard();
  private final GroupCoordinatorShard secondShard = shard();
  private String largeMemberId = "";

  private GroupCoordinatorShard shard() {
    GroupCoordinatorShard shard =
        new GroupCoordinatorShard(
            new ClassicGroupFactory(OPTIONS, () -> "suffix"),
            60_000,
            Map.of(),
            GroupMetricsListener.NOOP,
            () -> ErrorCode.NONE,
            budget,
            StateBudget.unlimited(),
            LoadGuard.NONE);
    shard.onLoaded(0, OpenTxnKeys.NONE, 0, new CoordinatorResult());
    return shard;
  }

  private static ClassicJoinGroupResult join(
      GroupCoordinatorShard shard, String groupId, String memberId, int bytes) {
    List<JoinGroupProtocol> protocols =
        List.of(new JoinGroupProtocol("range", Bytes.wrap(new byte[bytes])));
    ClassicJoinGroupRequest request =
        new ClassicJoinGroupRequest(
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
    List<ClassicJoinGroupResult> results = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.classic().join(groupId, request, results::add, 0, out);
    out.responses().forEach(Runnable::run);
    return results.get(0);
  }

  private ErrorCode joinOnSecondShard(int bytes) {
    return join(secondShard, "b", "", bytes).error();
  }

  @BeforeEach
  void fillTheBudget() {
    ClassicJoinGroupResult joined = join(firstShard, "a", "", 60_000);
    assertEquals(ErrorCode.NONE, joined.error());
    largeMemberId = joined.memberId();
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, joinOnSecondShard(60_000));
  }

  @Test
  void smallJoinGroupIsAcceptedEvenAtMemoryLimit() {
    assertEquals(ErrorCode.NONE, join(firstShard, "a", largeMemberId, 99_990).error());
    assertEquals(ErrorCode.NONE, joinOnSecondShard(16_000));
    assertEquals(ErrorCode.NONE, join(firstShard, "a", largeMemberId, 99_990).error());
    assertEquals(
        ErrorCode.COORDINATOR_NOT_AVAILABLE, join(firstShard, "a", largeMemberId, 100_001).error());
  }

  @Test
  void rejoinWithSmallerMetadataFreesReservedMemory() {
    assertEquals(ErrorCode.NONE, join(firstShard, "a", largeMemberId, 10).error());
    assertEquals(ErrorCode.NONE, joinOnSecondShard(60_000));
  }

  @Test
  void leaveGroupFreesMemoryReservedForMemberMetadata() {
    firstShard.classic().leave("a", largeMemberId, null, error -> {}, 0, new CoordinatorResult());
    assertEquals(ErrorCode.NONE, joinOnSecondShard(60_000));
  }

  @Test
  void memberSessionExpiryFreesMemoryReservedForItsMetadata() {
    firstShard.onTime(SESSION_MS + 1, new CoordinatorResult());
    assertEquals(ErrorCode.NONE, joinOnSecondShard(60_000));
  }

  @Test
  void unloadingCoordinatorShardFreesMemoryReservedForMemberMetadata() {
    firstShard.onUnloaded(0, new CoordinatorResult());
    assertEquals(ErrorCode.NONE, joinOnSecondShard(60_000));
  }
}
