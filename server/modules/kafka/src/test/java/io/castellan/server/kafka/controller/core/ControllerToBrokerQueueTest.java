package io.castellan.server.kafka.controller.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the order and coalescing of the controller's requests to one broker. */
final class ControllerToBrokerQueueTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final TopicPartition T1 = new TopicPartition("t", 1);

  private static final PartitionImage PARTITION_1 =
      new PartitionImage(1, 1, 3, List.of(1), List.of(1), 3);

  private final ControllerToBrokerQueue queue = new ControllerToBrokerQueue();

  @Test
  void sendsLeaderAndIsrThenUpdateMetadataThenStopReplica() {
    queue.add(stop(T1, true));
    queue.add(stop(T0, false));
    queue.add(topic(7), List.of(partition(7)));
    queue.add(leaderAndIsr(new TopicPartition("u", 0), 3, false));
    assertEquals(
        new ControllerToBrokerQueue.LeaderAndIsrBatch(
            List.of(leaderAndIsr(new TopicPartition("u", 0), 3, false))),
        queue.next());
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic(7)), List.of()),
        queue.next());
    assertEquals(
        new ControllerToBrokerQueue.StopReplicaBatch(List.of(stop(T0, false))), queue.next());
    assertEquals(
        new ControllerToBrokerQueue.StopReplicaBatch(List.of(stop(T1, true))), queue.next());
    assertNull(queue.next());
  }

  @Test
  void newerPartitionUpdateReplacesQueuedOneButKeepsItsIsNewFlag() {
    queue.add(leaderAndIsr(T0, 3, true));
    queue.add(leaderAndIsr(T0, 4, false));
    queue.add(topic(3), List.of(partition(3)));
    queue.add(topic(4), List.of(partition(4)));
    assertEquals(2, queue.size());
    assertEquals(
        new ControllerToBrokerQueue.LeaderAndIsrBatch(List.of(leaderAndIsr(T0, 4, true))),
        queue.next());
    assertEquals(1, queue.size());
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic(4)), List.of()),
        queue.next());
    assertNull(queue.next());
  }

  @Test
  void updateMetadataContainsOnlyChangedPartitions() {
    TopicImage both = new TopicImage("t", Uuid.ZERO, List.of(partition(3), PARTITION_1));
    queue.add(both, List.of(PARTITION_1));
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(
            List.of(new TopicImage("t", Uuid.ZERO, List.of(PARTITION_1))), List.of()),
        queue.next());
    queue.add(both, both.partitions());
    queue.add(both, List.of(PARTITION_1));
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(both), List.of()), queue.next());
  }

  @Test
  void stopReplicaReplacesQueuedLeaderAndIsr() {
    queue.add(leaderAndIsr(T0, 3, false));
    queue.add(stop(T0, false));
    assertEquals(
        new ControllerToBrokerQueue.StopReplicaBatch(List.of(stop(T0, false))), queue.next());
    assertNull(queue.next());
  }

  @Test
  void deletesReplicaBeforeRecreatingIt() {
    queue.add(stop(T0, true));
    queue.add(leaderAndIsr(T0, 0, true));
    assertEquals(
        new ControllerToBrokerQueue.StopReplicaBatch(List.of(stop(T0, true))), queue.next());
    assertEquals(
        new ControllerToBrokerQueue.LeaderAndIsrBatch(List.of(leaderAndIsr(T0, 0, true))),
        queue.next());
  }

  @Test
  void removesTopicFromMetadataBeforeRecreatingIt() {
    queue.removeTopic(topic(3));
    queue.add(topic(0), List.of(partition(0)));
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(), List.of(topic(3))),
        queue.next());
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic(0)), List.of()),
        queue.next());
  }

  @Test
  void sendsUpdateMetadataForChangedLiveBrokersEvenIfNoTopicChanged() {
    queue.addLiveBrokersUpdate();
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(), List.of()), queue.next());
    assertNull(queue.next());
  }

  @Test
  void sendsUpdateMetadataWithLiveBrokersBeforeLeaderAndIsr() {
    queue.addLiveBrokersUpdate();
    queue.add(leaderAndIsr(T0, 3, false));
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(), List.of()), queue.next());
    assertEquals(
        new ControllerToBrokerQueue.LeaderAndIsrBatch(List.of(leaderAndIsr(T0, 3, false))),
        queue.next());
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(), List.of()), queue.next());
    assertNull(queue.next());
  }

  @Test
  void sendsChangedPartitionStatesBeforeUnchangedOnes() {
    queue.addFullMetadata(List.of(topic(3)));
    for (int i = 0; i < 2 * ControllerToBrokerQueue.MAX_UNCHANGED_STATES_PER_REQUEST; i++) {
      queue.addUnchangedState(leaderAndIsr(new TopicPartition("u", i), 3, false));
    }
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic(3)), List.of()),
        queue.next());
    queue.add(leaderAndIsr(T0, 4, false));
    queue.add(leaderAndIsr(new TopicPartition("u", 1), 4, false));
    assertEquals(
        new ControllerToBrokerQueue.LeaderAndIsrBatch(
            List.of(
                leaderAndIsr(T0, 4, false), leaderAndIsr(new TopicPartition("u", 1), 4, false))),
        queue.next());
    assertEquals(
        ControllerToBrokerQueue.MAX_UNCHANGED_STATES_PER_REQUEST,
        ((ControllerToBrokerQueue.LeaderAndIsrBatch) next()).updates().size());
    queue.add(topic(4), List.of(partition(4)));
    assertEquals(
        new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic(4)), List.of()),
        queue.next());
    assertEquals(
        ControllerToBrokerQueue.MAX_UNCHANGED_STATES_PER_REQUEST - 1,
        ((ControllerToBrokerQueue.LeaderAndIsrBatch) next()).updates().size());
    assertNull(queue.next());
  }

  private ControllerToBrokerQueue.QueuedRequest next() {
    return Objects.requireNonNull(queue.next());
  }

  private static LeaderAndIsrUpdate leaderAndIsr(
      TopicPartition partition, int epoch, boolean isNew) {
    return new LeaderAndIsrUpdate(
        partition,
        Uuid.ZERO,
        new PartitionState(1, 1, epoch, List.of(1), false),
        epoch,
        List.of(1),
        List.of(),
        List.of(),
        isNew);
  }

  private static StopReplica stop(TopicPartition partition, boolean delete) {
    return new StopReplica(1, partition, 5, delete);
  }

  private static TopicImage topic(int epoch) {
    return new TopicImage("t", Uuid.ZERO, List.of(partition(epoch)));
  }

  private static PartitionImage partition(int epoch) {
    return new PartitionImage(0, 1, epoch, List.of(1), List.of(1), epoch);
  }
}
