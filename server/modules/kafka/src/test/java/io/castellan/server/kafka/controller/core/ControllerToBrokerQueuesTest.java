package io.castellan.server.kafka.controller.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests when a broker gets all of its partition states at once and when it gets them in batches.
 */
final class ControllerToBrokerQueuesTest {
  private static final int PARTITIONS = 2500;

  private final ControllerStateMachine controller =
      new ControllerStateMachine(
          new ControllerConfig(
              1, 7, true, true, topic -> false, (topic, replicas) -> 1, () -> new Uuid(1, 2)));
  private final ControllerToBrokerQueues queues = new ControllerToBrokerQueues(1);

  @Test
  void resendsPartitionStatesInBatchesAfterControllerFailover() {
    queues.add(controller.start(brokers(1, 2), List.of(topic()), Set.of()));
    assertEquals(List.of("1 topics", "1000 roles", "1000 roles", "500 roles"), drain(2, 9));
    queues.add(controller.onBrokersChanged(brokers(1, 2, 3)));
    assertEquals(List.of("1 topics", "2500 roles"), drain(3, 9));
  }

  @Test
  void sendsAllPartitionStatesAtOnceToRestartedBroker() {
    queues.add(controller.start(brokers(1, 2), List.of(topic()), Set.of()));
    Map<Integer, BrokerImage> restarted = brokers(1, 2);
    restarted.put(2, new BrokerImage(2, 999, List.of(), null));
    queues.add(controller.onBrokersChanged(restarted));
    assertEquals(List.of("1 topics", "2500 roles"), drain(2, 9));
  }

  /**
   * Covers a topic that was deleted while there was no controller, or before the previous
   * controller had notified all brokers.
   */
  @Test
  void newControllerTellsEveryBrokerAboutTopicsDeletedBeforeFailover() {
    TopicImage removedTopic =
        new TopicImage(
            "u", Uuid.ZERO, List.of(new PartitionImage(0, 1, 3, List.of(1), List.of(1), 3)));
    ControllerEventSideEffects first = controller.start(brokers(1, 2, 3), List.of(), Set.of());
    first.removeTopic(removedTopic);
    queues.add(first);
    for (ControllerToBrokerQueue queue : queues.all().values()) {
      assertEquals(
          new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(), List.of(removedTopic)),
          queue.next());
    }
  }

  private List<String> drain(int broker, int maxRequests) {
    ControllerToBrokerQueue queue = requireNonNull(queues.all().get(broker));
    List<String> requests = new ArrayList<>();
    ControllerToBrokerQueue.QueuedRequest request;
    while (requests.size() < maxRequests && (request = queue.next()) != null) {
      requests.add(
          request instanceof ControllerToBrokerQueue.LeaderAndIsrBatch batch
              ? batch.updates().size() + " roles"
              : ((ControllerToBrokerQueue.UpdateMetadataBatch) request).topics().size()
                  + " topics");
    }
    return requests;
  }

  private static Map<Integer, BrokerImage> brokers(int... ids) {
    Map<Integer, BrokerImage> brokers = new TreeMap<>();
    for (int id : ids) {
      brokers.put(id, new BrokerImage(id, 100 + id, List.of(), null));
    }
    return brokers;
  }

  /** Returns a topic with replicas on all three brokers, led by broker 1. */
  private static StoredTopic topic() {
    TreeMap<Integer, ReplicaAssignment> partitions = new TreeMap<>();
    Map<Integer, StoredTopic.VersionedState> states = new HashMap<>();
    PartitionState state = new PartitionState(6, 1, 5, List.of(1), false);
    for (int i = 0; i < PARTITIONS; i++) {
      partitions.put(i, ReplicaAssignment.of(List.of(1, 2, 3)));
      states.put(i, new StoredTopic.VersionedState(state, 12));
    }
    return new StoredTopic("t", new TopicAssignment(partitions, new Uuid(1, 2)), 0, states);
  }
}
