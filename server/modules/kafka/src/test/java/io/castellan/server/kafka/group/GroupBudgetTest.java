package io.castellan.server.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GroupBudgetTest {
  private static final long LIMIT = 4 << 20;
  private static final int SESSION_MS = 1000;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final GroupCoordinatorOptions OPTIONS =
      new GroupCoordinatorOptions(10, 60_000, 0, Integer.MAX_VALUE, 4096, 60_000, false);

  private final List<CoordinatorRecord> log = new ArrayList<>();
  private final StateBudget budget = new StateBudget(LIMIT);
  private final GroupCoordinatorShard shard = load(budget);

  @ParameterizedTest
  @CsvSource({"0, 0", "20000, 0", "0, 4000"})
  void floodOfGroupsIsRefusedUntilSomeAreDeleted(int idLength, int metadataLength) {
    String name = "x".repeat(idLength);
    String metadata = "m".repeat(metadataLength);
    commit("old", 1, "");
    int count = 0;
    while (commit(name + count, 1, metadata) == ErrorCode.NONE) {
      assertTrue(++count * (200L + idLength + metadataLength) < LIMIT);
    }

    assertEquals(ErrorCode.INVALID_COMMIT_OFFSET_SIZE, commit(name + count, 1, metadata));
    assertEquals(count + 1, shard.groups().size());
    assertEquals(ErrorCode.NONE, commit("old", 20, "more"));
    assertEquals(ErrorCode.NONE, join("old", false).error());

    // The old group has grown meanwhile, so one deletion is not enough.
    IntStream.range(0, 10).forEach(i -> assertEquals(ErrorCode.NONE, delete(name + i)));
    assertEquals(ErrorCode.NONE, commit(name + count, 1, metadata));
  }

  @Test
  void stateBeyondTheLimitLoadsAndTakesCommits() {
    IntStream.range(0, 1000).forEach(i -> commit("g" + i, 3, "metadata"));
    StateBudget small = new StateBudget(1000);
    GroupCoordinatorShard loaded = load(small);

    assertEquals(budget.used(), small.used());
    List<ErrorCode> errors = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    loaded.commit("g7", request(4, "metadata", null), errors::addAll, 0, out);
    apply(out);
    assertEquals(
        List.of(
            ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE, ErrorCode.INVALID_COMMIT_OFFSET_SIZE),
        errors);

    loaded.onUnloaded(0, new CoordinatorResult());
    assertEquals(0, small.used());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commitsInFlightHoldTheirRoom(boolean transactional) {
    CoordinatorResult out = new CoordinatorResult();
    for (int i = 0; i < 100; i++) {
      // A transaction keeps every record, even those with the same key.
      shard.commit(
          transactional ? "g" : "g" + i,
          request(
              transactional ? 1 : 50,
              "m".repeat(4000),
              transactional ? new CoordinatorResult.Producer(1, (short) 0) : null),
          errors -> {},
          0,
          out);
    }
    long bytes = out.appends().stream().mapToLong(append -> append.records().size() * 4000L).sum();
    assertTrue(
        bytes < LIMIT
            && bytes <= budget.used(transactional ? StateKind.TRANSACTIONAL_IDS : StateKind.GROUPS),
        "" + bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void floodOfJoinsIsRefusedAndExpires(boolean onlyAsksForIds) {
    int count = 0;
    while (join("g" + count, onlyAsksForIds).error() != ErrorCode.GROUP_MAX_SIZE_REACHED) {
      assertTrue(++count * 1000L < LIMIT);
    }
    assertEquals(count, shard.groups().size());

    for (long nowMs : new long[] {2 * SESSION_MS, 120_000}) {
      CoordinatorResult out = new CoordinatorResult();
      shard.onTime(nowMs, out);
      apply(out);
    }
    assertEquals(0, budget.used());
  }

  @Test
  void groupWithMoreTombstonesThanOneBatchIsDeleted() {
    String group = "x".repeat(1000);
    assertEquals(ErrorCode.NONE, commit(group, 900, ""));
    assertEquals(ErrorCode.NONE, commit(group, 900, 1500));

    assertEquals(ErrorCode.NONE, delete(group));
    assertEquals(0, budget.used());
  }

  @Test
  void replayForgetsDeletedGroups() {
    for (int i = 0; i < 100; i++) {
      commit("g" + i, 1, "");
      delete("g" + i);
    }
    StateBudget other = new StateBudget(LIMIT);
    replay(other);
    assertEquals(0, other.used());
  }

  private GroupCoordinatorShard replay(StateBudget into) {
    GroupCoordinatorShard fresh =
        new GroupCoordinatorShard(
            new ClassicGroupFactory(OPTIONS, () -> UUID.randomUUID().toString()),
            60_000,
            Map.of(),
            GroupMetricsListener.NOOP,
            () -> ErrorCode.NONE,
            new JoinMetadataLimiter(Long.MAX_VALUE, bytes -> 0),
            into.scope(),
            LoadGuard.NONE);
    for (CoordinatorRecord record : log) {
      byte[] value = record.value();
      fresh.replay(ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), 0);
    }
    return fresh;
  }

  private GroupCoordinatorShard load(StateBudget into) {
    GroupCoordinatorShard fresh = replay(into);
    fresh.onLoaded(0, OpenTxnKeys.NONE, 0, new CoordinatorResult());
    return fresh;
  }

  private void apply(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      boolean fits =
          append.records().stream().mapToInt(record -> record.key().length).sum()
              <= MAX_BATCH_BYTES;
      if (fits) {
        log.addAll(append.records());
      }
      CoordinatorResult next = new CoordinatorResult();
      append
          .whenCommitted()
          .onCommitted(fits ? ErrorCode.NONE : ErrorCode.MESSAGE_TOO_LARGE, 0, next);
      apply(next);
    }
  }

  private static CommitOffsetsRequest request(
      int partitions, String metadata, CoordinatorResult.@Nullable Producer producer) {
    return request(0, partitions, metadata, producer);
  }

  private static CommitOffsetsRequest request(
      int from, int until, String metadata, CoordinatorResult.@Nullable Producer producer) {
    return new CommitOffsetsRequest(
        new OffsetCommitterIdentity("", null, -1, producer != null, true),
        producer,
        IntStream.range(from, until)
            .mapToObj(partition ->
                new CommitOffsetsRequest.Offset(
                    new TopicPartition("t", partition),
                    new CommittedOffset(1, -1, metadata, 0, -1)))
            .toList());
  }

  private ErrorCode commit(String group, int partitions, String metadata) {
    return commit(group, request(partitions, metadata, null));
  }

  private ErrorCode commit(String group, int from, int until) {
    return commit(group, request(from, until, "", null));
  }

  private ErrorCode commit(String group, CommitOffsetsRequest request) {
    List<ErrorCode> errors = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.commit(group, request, errors::addAll, 0, out);
    apply(out);
    return errors.get(errors.size() - 1);
  }

  private ErrorCode delete(String group) {
    List<ErrorCode> errors = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.deleteGroup(group, errors::add, 0, out);
    apply(out);
    return errors.get(0);
  }

  private ClassicJoinGroupResult join(String group, boolean idRequired) {
    List<ClassicJoinGroupResult> results = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    shard
        .classic()
        .join(
            group,
            new ClassicJoinGroupRequest(
                "",
                null,
                "client",
                "/127.0.0.1",
                SESSION_MS,
                SESSION_MS,
                "other",
                List.of(new JoinGroupProtocol("range", Bytes.wrap(new byte[100]))),
                idRequired,
                true),
            results::add,
            0,
            out);
    apply(out);
    return results.get(0);
  }
}
