package io.castellan.server.kafka.zk.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.controller.core.ControllerToBrokerQueue;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the requests that the controller builds. */
final class ControllerRequestBuilderTest {
  private static final BrokerImage BROKER = new BrokerImage(2, 102, List.of(), null);

  private final ControllerRequestBuilder builder =
      new ControllerRequestBuilder(
          1, 7, ControllerRpcVersions.of(InterBrokerVersion.of("3.9")), "PLAINTEXT");

  @Test
  void reportsReplicasOnDeadBrokersOrFailedDisksAsOffline() {
    assertEquals(List.of(3), offlineReplicas(List.of()));
    assertEquals(List.of(2, 3), offlineReplicas(List.of(2)));
  }

  /**
   * Returns the offline replicas that UpdateMetadata reports for a partition whose replicas are on
   * live broker 2 and dead broker 3.
   */
  private List<Integer> offlineReplicas(List<Integer> failed) {
    PartitionImage partition = new PartitionImage(0, 2, 5, List.of(2, 3), List.of(2), 12, failed);
    TopicImage topic = new TopicImage("t", Uuid.ZERO, List.of(partition));
    UpdateMetadata.Request request =
        builder.updateMetadata(
            BROKER,
            new ControllerToBrokerQueue.UpdateMetadataBatch(List.of(topic), List.of()),
            Map.of(2, BROKER));
    return request.topicStates().get(0).partitionStates().get(0).offlineReplicas();
  }
}
