package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.broker.IsrRejoinTracker.Replica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Broker 0 tracks one partition on brokers 0 to 2, of which 2 is down. */
class IsrRejoinTrackerTest {
  private static final String BEHIND = "the broker is not back in the ISR of t-0";
  private static final List<Integer> ALL = List.of(0, 1, 2);

  private Replica replica = Replica.FOLLOWING;
  private final IsrRejoinTracker tracker = new IsrRejoinTracker(0, partition -> replica);
  private long epoch = 7;
  private long nowMs;

  @ParameterizedTest
  @EnumSource(names = {"UNASSIGNED", "FOLLOWING"})
  void waitsForTheIsrHoweverLongItTakes(Replica state) {
    replica = state;
    assertEquals(BEHIND, see(1, 1));
    nowMs += 86_400_000;
    assertEquals(BEHIND, see(1, 1));
    assertNull(see(1, 1, 0));
  }

  @Test
  void partitionWithoutLiveLeaderCountsOnlyOnceItHasOne() {
    assertNull(see(-1, 2));
    assertNull(see(2, 2));
    nowMs += IsrRejoinTracker.SETTLE_MS;
    assertEquals(BEHIND, see(1, 1));
  }

  @ParameterizedTest
  @EnumSource(names = {"ADDING", "FAILED"})
  void doesNotWaitForNewOrFailedReplica(Replica state) {
    replica = state;
    assertNull(see(1, 1));
  }

  @Test
  void doesNotWaitForReplicaOfLogDirectoryThatFailedBeforeTheStart() {
    replica = Replica.UNASSIGNED;
    assertNull(see(new PartitionImage(0, 1, 0, ALL, List.of(1), 0, List.of(0))));
    assertNull(see(1, 1), "A new controller does not know of the failure yet");
    replica = Replica.FOLLOWING;
    assertEquals(BEHIND, see(1, 1));
  }

  @Test
  void stopsWaitingForReplicaThatIsMovedAway() {
    assertEquals(BEHIND, see(1, 1));
    assertNull(see(new PartitionImage(0, 1, 0, List.of(1), List.of(1), 0)));
  }

  @Test
  void replicaAssignedAfterTheStartDoesNotCount() {
    assertNull(see(new PartitionImage(0, 1, 0, List.of(1), List.of(1), 0)));
    replica = Replica.UNASSIGNED;
    assertNull(see(1, 1));
    replica = Replica.ADDING;
    assertNull(see(1, 1));
  }

  @Test
  void fallingBehindLaterCountsOnlyAfterALostSession() {
    assertNull(see(1, 1, 0));
    nowMs += IsrRejoinTracker.SETTLE_MS;
    assertNull(see(1, 1));

    epoch++;
    assertNull(see(1, 1, 0), "the image from before the session was lost");
    assertEquals(BEHIND, see(1, 1));
  }

  private @Nullable String see(int leader, Integer... isr) {
    return see(new PartitionImage(0, leader, 0, ALL, List.of(isr), 0));
  }

  private @Nullable String see(PartitionImage partition) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setBrokers(
        Map.of(
            0, new BrokerImage(0, 1, List.of(), null), 1, new BrokerImage(1, 1, List.of(), null)));
    delta.putTopic(new TopicImage("t", Uuid.ZERO, List.of(partition)));
    tracker.update(ClusterImage.empty("c").apply(delta), epoch, nowMs);
    return tracker.reasonNotInSync();
  }
}
