package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sample requests that tools and brokers send to the controller. None of them changes the cluster.
 */
final class SampleControllerApiRequests {
  private static final int UNKNOWN_BROKER = 77;
  private static final int TIMEOUT_MS = 10_000;

  private SampleControllerApiRequests() {}

  static List<ControlledShutdown.Request> controlledShutdown() {
    return List.of(new ControlledShutdown.Request(UNKNOWN_BROKER, -1));
  }

  static List<AllocateProducerIds.Request> allocateProducerIds() {
    return List.of(new AllocateProducerIds.Request(UNKNOWN_BROKER, 1));
  }

  static List<ElectLeaders.Request> electLeaders() {
    return List.of(
        new ElectLeaders.Request((byte) 0, null, TIMEOUT_MS),
        new ElectLeaders.Request(
            (byte) 0,
            List.of(
                new ElectLeaders.Request.TopicPartitions(SampleKafkaRequests.TOPIC, List.of(0, 9)),
                new ElectLeaders.Request.TopicPartitions("unknown", List.of(0))),
            TIMEOUT_MS));
  }

  /**
   * Returns three sample reassignments: one to an unknown broker, one of an unknown topic, and the
   * cancellation of a reassignment that is not in progress.
   */
  static List<AlterPartitionReassignments.Request> alterReassignments() {
    return List.of(
        alterReassignment(SampleKafkaRequests.TOPIC, List.of(UNKNOWN_BROKER)),
        alterReassignment("unknown", List.of(0)),
        alterReassignment(SampleKafkaRequests.TOPIC, null));
  }

  private static AlterPartitionReassignments.Request alterReassignment(
      String topic, @Nullable List<Integer> replicas) {
    return new AlterPartitionReassignments.Request(
        TIMEOUT_MS,
        true,
        List.of(
            new AlterPartitionReassignments.Request.ReassignableTopic(
                topic,
                List.of(
                    new AlterPartitionReassignments.Request.ReassignablePartition(0, replicas)))));
  }

  static List<ListPartitionReassignments.Request> listReassignments() {
    return List.of(
        new ListPartitionReassignments.Request(TIMEOUT_MS, null),
        new ListPartitionReassignments.Request(
            TIMEOUT_MS,
            List.of(
                new ListPartitionReassignments.Request.Topics(
                    SampleKafkaRequests.TOPIC, List.of(0, 9)))));
  }

  static List<AlterPartition.Request> alterPartition(int version, Uuid topicId) {
    return List.of(
        new AlterPartition.Request(
            UNKNOWN_BROKER,
            1,
            List.of(
                new AlterPartition.Request.TopicData(
                    version < 2 ? SampleKafkaRequests.TOPIC : "",
                    version < 2 ? Uuid.ZERO : topicId,
                    List.of(
                        new AlterPartition.Request.PartitionData(
                            0,
                            0,
                            version < 3 ? List.of(UNKNOWN_BROKER) : List.of(),
                            version < 3
                                ? List.of()
                                : List.of(
                                    new AlterPartition.Request.BrokerState(UNKNOWN_BROKER, 1)),
                            (byte) 0,
                            0))))));
  }
}
