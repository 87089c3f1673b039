package io.castellan.server.kafka.handler.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.List;
import org.junit.jupiter.api.Test;

class UpdateMetadataDeltaBuilderTest {
  private static final int VERSION = 7;
  private static final int DELETED = -2;
  private static final Uuid ID = new Uuid(1, 2);

  private ClusterImage image = ClusterImage.empty("cluster");

  @Test
  void keepsPartitionsAbsentFromRequest() {
    applyUpdate(ID, state(0, 1), state(1, 2));
    applyUpdate(ID, state(1, 3));

    assertEquals("0->1 1->3", leaders());
    assertEquals(4, image.controllerId());
    BrokerImage broker = image.broker(1);
    assertNotNull(broker);
    assertEquals("elsewhere", broker.endpoints().get(0).host());
  }

  @Test
  void offlineReplicaOnLiveBrokerCountsAsLogDirFailure() {
    applyUpdate(
        ID,
        new UpdateMetadata.Request.PartitionState(
            "", 0, 1, 3, 1, List.of(3), 0, List.of(1, 2, 3), List.of(1, 2)));
    PartitionImage partition = image.partition("orders", 0);
    assertNotNull(partition);
    assertEquals(List.of(1), partition.failedReplicas());
  }

  @Test
  void removesTopicWhenItsLastPartitionIsDeleted() {
    applyUpdate(ID, state(0, 1), state(1, 2));
    applyUpdate(ID, state(0, DELETED));
    assertEquals("1->2", leaders());
    applyUpdate(ID, state(1, DELETED));
    assertNull(image.topic("orders"));
    assertNull(image.topic(ID));
  }

  @Test
  void recreatedTopicKeepsNoOldPartitions() {
    applyUpdate(ID, state(0, 1), state(1, 2));
    applyUpdate(new Uuid(7, 7), state(0, 3));
    assertEquals("0->3", leaders());
  }

  private void applyUpdate(Uuid id, UpdateMetadata.Request.PartitionState... states) {
    UpdateMetadata.Request request =
        new UpdateMetadata.Request(
            4,
            false,
            (byte) 0,
            1,
            -1,
            List.of(),
            List.of(new UpdateMetadata.Request.TopicState("orders", id, List.of(states))),
            List.of(
                new UpdateMetadata.Request.Broker(
                    1,
                    "",
                    0,
                    List.of(
                        new UpdateMetadata.Request.Endpoint(
                            9092, "elsewhere", "PLAINTEXT", (short) 0)),
                    null)));
    image = image.apply(new UpdateMetadataDeltaBuilder(request, VERSION).deltaFrom(image));
  }

  private static UpdateMetadata.Request.PartitionState state(int partition, int leader) {
    return new UpdateMetadata.Request.PartitionState(
        "", partition, 1, leader, 1, List.of(1), 0, List.of(1), List.of());
  }

  private String leaders() {
    TopicImage topic = image.topic("orders");
    assertNotNull(topic);
    return String.join(
        " ",
        topic.partitions().stream()
            .map(partition -> partition.partition() + "->" + partition.leader())
            .toList());
  }
}
