package io.castellan.server.kafka.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.Outbox;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.ControlVersions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the requests that the controller builds. */
final class ControlRequestsTest {
  private static final BrokerImage BROKER = new BrokerImage(2, 102, List.of(), null);

  private final ControlRequests requests =
      new ControlRequests(1, 7, ControlVersions.of(InterBrokerVersion.of("3.9")), "PLAINTEXT");

  @Test
  void reportsReplicasOnDeadBrokersOrFailedDisksAsOffline() {
    assertEquals(List.of(3), offline(List.of()));
    assertEquals(List.of(2, 3), offline(List.of(2)));
  }

  /** Returns the offline replicas of a partition on live broker 2 and dead broker 3. */
  private List<Integer> offline(List<Integer> failed) {
    PartitionImage partition = new PartitionImage(0, 2, 5, List.of(2, 3), List.of(2), 12, failed);
    TopicImage topic = new TopicImage("t", Uuid.ZERO, List.of(partition));
    UpdateMetadata.Request said =
        requests.news(BROKER, new Outbox.News(List.of(topic), List.of()), Map.of(2, BROKER));
    return said.topicStates().get(0).partitionStates().get(0).offlineReplicas();
  }
}
