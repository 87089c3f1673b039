package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that duplicate entries in a request get the same results as in Apache Kafka 3.9.2. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("both-modes")
class DuplicateRequestEntriesTest {
  private SingleBrokerTestCluster broker;
  private RawKafkaClient client;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    broker = new SingleBrokerTestCluster(dir);
    client =
        new RawKafkaClient(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(broker.bootstrap().split(":", 2)[1])));
    CreateTopics.Request.CreatableTopic topic =
        new CreateTopics.Request.CreatableTopic("t", 1, (short) 1, List.of(), List.of());
    client.sendAndReceive(
        CreateTopics.Response.class,
        ApiKey.CREATE_TOPICS,
        7,
        new CreateTopics.Request(List.of(topic), 10_000, false));
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  private static <T> List<T> thrice(T entry) {
    return Collections.nCopies(3, entry);
  }

  @Test
  void metadataReturnsDuplicateTopicOnce() throws IOException {
    Metadata.Request request =
        new Metadata.Request(
            thrice(new Metadata.Request.Topic(Uuid.ZERO, "t")), false, false, false);
    assertEquals(
        1,
        client
            .sendAndReceive(Metadata.Response.class, ApiKey.METADATA, 12, request)
            .topics()
            .size());
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 100})
  void fetchUsesLastEntryOfDuplicatePartition(int times) throws IOException {
    List<Fetch.Request.Topic> topics =
        IntStream.range(0, times)
            .mapToObj(i ->
                new Fetch.Request.Topic(
                    "t",
                    Uuid.ZERO,
                    List.of(
                        new Fetch.Request.Partition(
                            0, -1, times - 1 - i, -1, -1, 1000, Uuid.ZERO, Long.MAX_VALUE))))
            .toList();
    Fetch.Request request =
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            0,
            0,
            1000,
            (byte) 0,
            0,
            -1,
            topics,
            List.of(),
            "");
    assertEquals(
        List.of(ErrorCode.NONE.code()),
        client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, request).responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .map(Fetch.Response.PartitionData::errorCode)
            .toList());
  }

  @Test
  void listOffsetsRejectsDuplicatePartition() throws IOException {
    ListOffsets.Request request =
        new ListOffsets.Request(
            -1,
            (byte) 0,
            thrice(
                new ListOffsets.Request.Topic(
                    "t", List.of(new ListOffsets.Request.Partition(0, -1, -1, 1)))),
            0);
    assertEquals(
        thrice(ErrorCode.INVALID_REQUEST.code()),
        client
            .sendAndReceive(ListOffsets.Response.class, ApiKey.LIST_OFFSETS, 4, request)
            .topics()
            .stream()
            .map(topic -> topic.partitions().get(0).errorCode())
            .toList());
  }

  @Test
  void deleteRecordsUsesLastEntryOfDuplicatePartition() throws IOException {
    DeleteRecords.Request request =
        new DeleteRecords.Request(
            thrice(
                new DeleteRecords.Request.Topic(
                    "t",
                    List.of(
                        new DeleteRecords.Request.Partition(0, 99),
                        new DeleteRecords.Request.Partition(0, 0)))),
            1000);
    assertEquals(
        List.of(
            new DeleteRecords.Response.TopicResult(
                "t", List.of(new DeleteRecords.Response.PartitionResult(0, 0, (short) 0)))),
        client
            .sendAndReceive(DeleteRecords.Response.class, ApiKey.DELETE_RECORDS, 2, request)
            .topics());
  }

  @Test
  void incrementalAlterConfigsRejectsDuplicateResource() throws IOException {
    IncrementalAlterConfigs.Request request =
        new IncrementalAlterConfigs.Request(
            thrice(
                new IncrementalAlterConfigs.Request.AlterConfigsResource((byte) 2, "t", List.of())),
            false);
    assertEquals(
        thrice("42 Each resource must appear at most once."),
        client
            .sendAndReceive(
                IncrementalAlterConfigs.Response.class,
                ApiKey.INCREMENTAL_ALTER_CONFIGS,
                1,
                request)
            .responses()
            .stream()
            .map(response -> response.errorCode() + " " + response.errorMessage())
            .toList());
  }

  @Test
  void alterClientQuotasReturnsDuplicateEntityOnce() throws IOException {
    AlterClientQuotas.Request request =
        new AlterClientQuotas.Request(
            thrice(
                new AlterClientQuotas.Request.EntryData(
                    List.of(new AlterClientQuotas.Request.EntityData("user", "u")),
                    List.of(
                        new AlterClientQuotas.Request.OpData("producer_byte_rate", 1000, false)))),
            false);
    assertEquals(
        List.of(ErrorCode.NONE.code()),
        client
            .sendAndReceive(
                AlterClientQuotas.Response.class, ApiKey.ALTER_CLIENT_QUOTAS, 1, request)
            .entries()
            .stream()
            .map(AlterClientQuotas.Response.EntryData::errorCode)
            .toList());
  }
}
