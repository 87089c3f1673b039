package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a follower promptly learns of changes to idle partitions, although the leader skips
 * such partitions in incremental fetches. A real broker also rescans all partitions periodically;
 * this test disables that scan.
 */
class IdlePartitionReplicationTest {
  private static final int FOLLOWER = 9;
  private static final int VERSION = 12;
  private static final int LONG_MS = 600_000;

  @TempDir Path dir;
  private int session;
  private int epoch;

  @Test
  void incrementalFetchReturnsNewRecordsOfPreviouslyIdlePartition() throws Exception {
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 3, List.of(TestBrokerWithoutZooKeeper.BROKER, FOLLOWER), Map.of());
      session =
          fetch(client, 0, fetchPartition(0, 0), fetchPartition(1, 0), fetchPartition(2, 0))
              .sessionId();
      assertEquals(List.of(), partitionsOf(fetch(client, 0)));
      assertEquals(List.of(), partitionsOf(fetch(client, 0)));

      int waiting = client.send(ApiKey.FETCH, VERSION, request(LONG_MS));
      produce(broker);
      Fetch.Response records = (Fetch.Response) client.receive(ApiKey.FETCH, VERSION, waiting);
      epoch++;
      assertEquals(
          List.of(1),
          partitionsOf(records).stream().map(partition -> partition.partitionIndex()).toList());

      fetch(client, 0, fetchPartition(1, 1));
      awaitPartitionUpdate(client, partition -> partition.highWatermark() == 1);
      assertEquals(List.of(), partitionsOf(fetch(client, 0)));

      broker.partition("t", 1).deleteRecords(1, LONG_MS, (error, start) -> {});
      awaitPartitionUpdate(client, partition -> partition.logStartOffset() == 1);
      broker.stopReplica("t", 2);
      awaitPartitionUpdate(
          client, partition -> partition.partitionIndex() == 2 && partition.errorCode() != 0);
    }
  }

  /** Fetches until a response contains a partition that matches the predicate. */
  private void awaitPartitionUpdate(
      RawKafkaClient client, Predicate<Fetch.Response.PartitionData> expected) {
    Await.strictly("the update", () -> partitionsOf(fetch(client, 10)).stream().anyMatch(expected));
  }

  private static void produce(TestBrokerWithoutZooKeeper broker) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", broker.bootstrap(), "acks", "1"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("t", 1, "key", "value")).get();
    }
  }

  private static List<Fetch.Response.PartitionData> partitionsOf(Fetch.Response response) {
    List<Fetch.Response.PartitionData> partitions = new ArrayList<>();
    response.responses().forEach(topic -> partitions.addAll(topic.partitions()));
    return partitions;
  }

  private Fetch.Response fetch(
      RawKafkaClient client, int waitMs, Fetch.Request.Partition... partitions) throws Exception {
    Fetch.Response response =
        client.sendAndReceive(
            Fetch.Response.class, ApiKey.FETCH, VERSION, request(waitMs, partitions));
    assertEquals(ErrorCode.NONE.code(), response.errorCode());
    epoch++;
    return response;
  }

  private Fetch.Request request(int waitMs, Fetch.Request.Partition... partitions) {
    return new Fetch.Request(
        null,
        FOLLOWER,
        new Fetch.Request.ReplicaState(-1, -1),
        waitMs,
        1,
        1 << 20,
        (byte) 0,
        session,
        epoch,
        partitions.length == 0
            ? List.of()
            : List.of(new Fetch.Request.Topic("t", Uuid.ZERO, List.of(partitions))),
        List.of(),
        "");
  }

  private static Fetch.Request.Partition fetchPartition(int partition, long offset) {
    return new Fetch.Request.Partition(
        partition, 0, offset, -1, 0, 1 << 20, Uuid.ZERO, Long.MAX_VALUE);
  }
}
