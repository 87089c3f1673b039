package io.castellan.server.kafka.replication.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine.Fetch;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine.FetchEpochEndOffset;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine.FetchLocalStart;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine.RestartAfter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a follower at offset 5 whose next records are only in tiered storage. */
class FollowerFetchStateMachineTest {
  private final FollowerFetchStateMachine follower =
      new FollowerFetchStateMachine(
          true,
          new FollowerLogOffsetsProvider() {
            @Override
            public long logStartOffset() {
              return 0;
            }

            @Override
            public long logEndOffset() {
              return 5;
            }

            @Override
            public long highWatermark() {
              return 5;
            }

            @Override
            public int latestEpoch() {
              return 0;
            }

            @Override
            public LeaderEpochEndOffset endOffsetForEpoch(int epoch) {
              return new LeaderEpochEndOffset(0, 5);
            }
          });

  @ParameterizedTest
  @CsvSource({"100, 2", "99, 7"})
  void restartsAfterTheOffsetBeforeTheLocalStartInItsOwnEpoch(long endOfEpoch2, int expectedEpoch) {
    follower.onMovedToTieredStorage(false);
    follower.onLocalStart(100, 7);
    assertEquals(new FetchEpochEndOffset(6), follower.next());

    follower.onEpochEnd(new LeaderEpochEndOffset(2, endOfEpoch2));

    assertEquals(new RestartAfter(99, expectedEpoch), follower.next());
  }

  @Test
  void skipsToTheLastUpload() {
    follower.onMovedToTieredStorage(true);
    follower.onLocalStart(99, 7);
    assertEquals(new RestartAfter(99, 7), follower.next());
  }

  @Test
  void asksForTheLocalStartIfTheLeaderKnowsOfNoUpload() {
    follower.onMovedToTieredStorage(true);
    follower.onLocalStart(-1, -1);
    assertEquals(new FetchLocalStart(false), follower.next());
  }

  @Test
  void keepsItsLogIfTheLeaderHasTheNextOffsetAfterAll() {
    follower.onMovedToTieredStorage(false);
    assertFalse(follower.onLocalStart(5, 0));
    assertEquals(new Fetch(5, 0), follower.next());
  }
}
