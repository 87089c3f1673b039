package io.castellan.server.kafka.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the order and coalescing of the controller's requests to one broker. */
final class OutboxTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final TopicPartition T1 = new TopicPartition("t", 1);

  private static final PartitionImage PARTITION_1 =
      new PartitionImage(1, 1, 3, List.of(1), List.of(1), 3);

  private final Outbox outbox = new Outbox();

  @Test
  void sendsLeaderAndIsrThenUpdateMetadataThenStopReplica() {
    outbox.add(stop(T1, true));
    outbox.add(stop(T0, false));
    outbox.add(topic(7), List.of(partition(7)));
    outbox.add(role(new TopicPartition("u", 0), 3, false));
    assertEquals(
        new Outbox.Roles(List.of(role(new TopicPartition("u", 0), 3, false))), outbox.next());
    assertEquals(new Outbox.News(List.of(topic(7)), List.of()), outbox.next());
    assertEquals(new Outbox.Stops(List.of(stop(T0, false))), outbox.next());
    assertEquals(new Outbox.Stops(List.of(stop(T1, true))), outbox.next());
    assertNull(outbox.next());
  }

  @Test
  void keepsOnlyLatestUpdateAndPreservesIsNewFlag() {
    outbox.add(role(T0, 3, true));
    outbox.add(role(T0, 4, false));
    outbox.add(topic(3), List.of(partition(3)));
    outbox.add(topic(4), List.of(partition(4)));
    assertEquals(new Outbox.Roles(List.of(role(T0, 4, true))), outbox.next());
    assertEquals(new Outbox.News(List.of(topic(4)), List.of()), outbox.next());
    assertNull(outbox.next());
  }

  @Test
  void sendsOnlyChangedPartitionsUnlessAllChanged() {
    TopicImage both = new TopicImage("t", Uuid.ZERO, List.of(partition(3), PARTITION_1));
    outbox.add(both, List.of(PARTITION_1));
    assertEquals(
        new Outbox.News(List.of(new TopicImage("t", Uuid.ZERO, List.of(PARTITION_1))), List.of()),
        outbox.next());
    outbox.add(both, both.partitions());
    outbox.add(both, List.of(PARTITION_1));
    assertEquals(new Outbox.News(List.of(both), List.of()), outbox.next());
  }

  @Test
  void stopReplicaReplacesQueuedLeaderAndIsr() {
    outbox.add(role(T0, 3, false));
    outbox.add(stop(T0, false));
    assertEquals(new Outbox.Stops(List.of(stop(T0, false))), outbox.next());
    assertNull(outbox.next());
  }

  @Test
  void deletesReplicaBeforeRecreatingIt() {
    outbox.add(stop(T0, true));
    outbox.add(role(T0, 0, true));
    assertEquals(new Outbox.Stops(List.of(stop(T0, true))), outbox.next());
    assertEquals(new Outbox.Roles(List.of(role(T0, 0, true))), outbox.next());
  }

  @Test
  void removesTopicFromMetadataBeforeRecreatingIt() {
    outbox.forget(topic(3));
    outbox.add(topic(0), List.of(partition(0)));
    assertEquals(new Outbox.News(List.of(), List.of(topic(3))), outbox.next());
    assertEquals(new Outbox.News(List.of(topic(0)), List.of()), outbox.next());
  }

  @Test
  void sendsLiveBrokersWithoutTopicChanges() {
    outbox.addBrokers();
    assertEquals(new Outbox.News(List.of(), List.of()), outbox.next());
    assertNull(outbox.next());
  }

  @Test
  void sendsLiveBrokersBeforeLeaderAndIsr() {
    outbox.addBrokers();
    outbox.add(role(T0, 3, false));
    assertEquals(new Outbox.News(List.of(), List.of()), outbox.next());
    assertEquals(new Outbox.Roles(List.of(role(T0, 3, false))), outbox.next());
    assertEquals(new Outbox.News(List.of(), List.of()), outbox.next());
    assertNull(outbox.next());
  }

  @Test
  void sendsFullMetadataFirstAndInterleavesUnchangedStates() {
    outbox.introduce(List.of(topic(3)));
    for (int i = 0; i < 2 * Outbox.MOST_STANDING; i++) {
      outbox.addStanding(role(new TopicPartition("u", i), 3, false));
    }
    assertEquals(new Outbox.News(List.of(topic(3)), List.of()), outbox.next());
    outbox.add(role(T0, 4, false));
    outbox.add(role(new TopicPartition("u", 1), 4, false));
    assertEquals(
        new Outbox.Roles(List.of(role(T0, 4, false), role(new TopicPartition("u", 1), 4, false))),
        outbox.next());
    assertEquals(Outbox.MOST_STANDING, ((Outbox.Roles) next()).decisions().size());
    outbox.add(topic(4), List.of(partition(4)));
    assertEquals(new Outbox.News(List.of(topic(4)), List.of()), outbox.next());
    assertEquals(Outbox.MOST_STANDING - 1, ((Outbox.Roles) next()).decisions().size());
    assertNull(outbox.next());
  }

  private Outbox.Word next() {
    return Objects.requireNonNull(outbox.next());
  }

  private static PartitionDecision role(TopicPartition partition, int epoch, boolean isNew) {
    return new PartitionDecision(
        partition,
        Uuid.ZERO,
        new PartitionStateZnode(1, 1, epoch, List.of(1), false),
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
