package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Causes what the metrics of Kafka's operations manual report, and checks that they move. */
@NeedsZooKeeper
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OperationsMetricsTest {
  private SingleBrokerTestCluster cluster;
  private Admin admin;
  private RawKafkaClient client;

  @BeforeAll
  void startCluster(@TempDir Path dir) throws Exception {
    cluster =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "group.streams.initial.rebalance.delay.ms", "0",
                "share.coordinator.state.topic.replication.factor", "1",
                "share.coordinator.state.topic.min.isr", "1",
                "share.coordinator.state.topic.num.partitions", "1"));
    admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
    client = new RawKafkaClient(cluster.address());
    cluster.brokerMetrics().read().join(); // The first reader starts the timers.
  }

  @AfterAll
  void stopCluster() throws IOException {
    client.close();
    admin.close();
    cluster.close();
  }

  @Test
  void eachKindOfInvalidRecordHasItsCounter() throws Exception {
    createTopic("keyed", Map.of("cleanup.policy", "compact"));
    assertEquals(ErrorCode.INVALID_RECORD, produce("keyed", batch(Compression.NONE, 3)));
    ByteBuf damaged = batch(Compression.NONE, 1);
    assertEquals(
        ErrorCode.CORRUPT_MESSAGE, produce("keyed", damaged.setByte(damaged.writerIndex() - 2, 1)));
    assertEquals(
        ErrorCode.INVALID_RECORD, produce("keyed", batch(Compression.NONE, 1).setLong(0, 5)));
    ByteBuf mixed =
        Unpooled.buffer()
            .writeBytes(
                MemoryRecords.withRecords(
                        (byte) 1,
                        org.apache.kafka.common.compress.Compression.NONE,
                        new SimpleRecord(new byte[1], new byte[1]))
                    .buffer());
    assertEquals(
        ErrorCode.INVALID_RECORD,
        produce("keyed", mixed.writeBytes(batch(Compression.NONE, 1)), 2));

    assertEquals(3, value("NoKeyCompactedTopicRecordsPerSec"));
    assertEquals(1, value("InvalidMessageCrcRecordsPerSec"));
    assertEquals(1, value("InvalidOffsetOrSequenceRecordsPerSec"));
    assertEquals(1, value("InvalidMagicNumberRecordsPerSec"));
  }

  @Test
  void conversionsReportTheirRecordsMemoryAndTime() throws Exception {
    createTopic(
        "converted", Map.of("compression.type", "uncompressed", "retention.bytes", "100000"));
    assertEquals(ErrorCode.NONE, produce("converted", batch(Compression.GZIP, 50)));
    var partition =
        new Fetch.Request.Partition(0, -1, 0, -1, -1, 1 << 20, Uuid.ZERO, Long.MAX_VALUE);
    var topics = List.of(new Fetch.Request.Topic("converted", Uuid.ZERO, List.of(partition)));
    client.sendAndReceive(
        Fetch.Response.class,
        ApiKey.FETCH,
        3,
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            0,
            1,
            1 << 20,
            (byte) 0,
            0,
            -1,
            topics,
            List.of(),
            ""));

    assertEquals(50, value("FetchMessageConversionsPerSec", "topic", "converted"));
    assertEquals(1, value("DeprecatedRequestsPerSec", "request", "Fetch", "version", "3"));
    assertEquals(50, value("RetentionSizeInPercent", "topic", "converted"));
    // The records were first decompressed, and then written again.
    assertEquals(
        100_000, (double) histogram("TemporaryMemoryBytes", "request", "Produce").max(), 2000);
    assertEquals(
        50_000, (double) histogram("TemporaryMemoryBytes", "request", "Fetch").max(), 2000);
    for (String api : List.of("Produce", "Fetch")) {
      assertTrue(histogram("MessageConversionsTimeMs", "request", api).max() > 0, api);
    }
    assertTrue(histogram("RequestBytes", "request", "CreateTopics").max() > "converted".length());
  }

  @Test
  void clientThatDoesNotReadShowsInTheResponseTimes() throws Exception {
    createTopic("bulk", Map.of());
    for (int i = 0; i < 12; i++) {
      assertEquals(ErrorCode.NONE, produce("bulk", batch(Compression.NONE, 1000)));
    }
    var partition =
        new Fetch.Request.Partition(0, -1, 0, -1, -1, 1 << 24, Uuid.ZERO, Long.MAX_VALUE);
    var topics = List.of(new Fetch.Request.Topic("bulk", Uuid.ZERO, List.of(partition)));
    try (RawKafkaClient slow = new RawKafkaClient(cluster.address(), 4096)) {
      long fetched = value("BytesOutPerSec", "topic", "bulk");
      int id =
          slow.send(
              ApiKey.FETCH,
              11,
              new Fetch.Request(
                  null,
                  -1,
                  new Fetch.Request.ReplicaState(-1, -1),
                  0,
                  1,
                  1 << 24,
                  (byte) 0,
                  0,
                  -1,
                  topics,
                  List.of(),
                  ""));
      Await.strictly(() -> value("BytesOutPerSec", "topic", "bulk") > fetched);
      // Sleep so that the response, which the socket cannot hold, stays unsent for a known time.
      TimeUnit.MILLISECONDS.sleep(300);
      slow.receive(ApiKey.FETCH, 11, id);
    }
    Await.strictly(
        () -> histogram("ResponseSendTimeMs", "request", "FetchConsumer").max() > 200_000);
    assertTrue(histogram("ResponseQueueTimeMs", "request", "Produce").count() >= 12);
  }

  @Test
  void groupsAndTheirCoordinatorAreCounted() throws Exception {
    createTopic("grouped", Map.of());
    try (var producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new StringSerializer(),
                new StringSerializer());
        var consumer =
            new KafkaConsumer<>(
                Map.of(
                    "bootstrap.servers",
                    cluster.bootstrap(),
                    "group.id",
                    "g",
                    "group.protocol",
                    "consumer"),
                new StringDeserializer(),
                new StringDeserializer())) {
      long producers = value("ProducerIdCount");
      producer.send(new ProducerRecord<>("grouped", "value")).get();
      Await.strictly(() -> value("ProducerIdCount") == producers + 1);
      consumer.subscribe(List.of("grouped"));
      Await.strictly(() ->
          consumer.poll(Duration.ofMillis(20)).isEmpty()
              && value("consumer-group-count", "state", "Stable") == 1);
      assertEquals(1, value("group-count", "protocol", "consumer"));
      assertEquals(0, value("group-count", "protocol", "classic"));
      assertTrue(value("consumer-group-rebalance-count") >= 1);
      Await.strictly(() -> value("num-partitions", "state", "active") == 3);
      for (String name :
          List.of(
              "event-queue-time-ms",
              "event-processing-time-ms",
              "event-purgatory-time-ms",
              "batch-flush-time-ms",
              "EventQueueTimeMs",
              "EventQueueProcessingTimeMs")) {
        assertTrue(histogram(name).max() > 0, name);
      }
      assertTrue(fraction("batch-flush-rate") > 0);
      for (String name : List.of("thread-idle-ratio-avg", "AvgIdleRatio")) {
        assertTrue(fraction(name) > 0 && fraction(name) < 1, name);
      }
    }
    var offsets = Map.of(new TopicPartition("grouped", 0), new OffsetAndMetadata(0));
    admin.alterConsumerGroupOffsets("classic", offsets).all().get();
    assertEquals(1, value("classic-group-count", "state", "Empty"));

    joinStreamsGroup("waiting", "absent");
    joinStreamsGroup("running", "grouped");
    assertEquals(1, value("streams-group-count", "state", "NotReady"));
    assertEquals(1, value("streams-group-count", "state", "Stable"));
    assertTrue(value("streams-group-rebalance-count") >= 1);
  }

  private void joinStreamsGroup(String group, String source) throws Exception {
    var subtopology =
        new StreamsGroupHeartbeat.Request.Subtopology(
            "0", List.of(source), List.of(), List.of(), List.of(), List.of(), List.of());
    var topology = new StreamsGroupHeartbeat.Request.Topology(0, List.of(subtopology));
    var join =
        new StreamsGroupHeartbeat.Request(
            group, "member", 0, 0, null, null, 60_000, topology, List.of(), List.of(), List.of(),
            "process", null, List.of(), null, null, false);
    Await.strictly(() ->
        client
                .sendAndReceive(
                    StreamsGroupHeartbeat.Response.class, ApiKey.STREAMS_GROUP_HEARTBEAT, 0, join)
                .errorCode()
            == 0);
  }

  @Test
  void shareGroupIsFollowedFromItsFetchToItsAcknowledgement() throws Exception {
    createTopic("shared", Map.of());
    assertEquals(ErrorCode.NONE, produce("shared", batch(Compression.NONE, 3)));
    var earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, "s");
    admin
        .incrementalAlterConfigs(
            Map.of(group, List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET))))
        .all()
        .get();
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", cluster.bootstrap(),
            "group.id", "s",
            "share.acknowledgement.mode", "explicit",
            "fetch.max.wait.ms", "100");
    try (var member =
        new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      member.subscribe(List.of("shared"));
      List<ConsumerRecord<String, String>> records = new ArrayList<>();
      Await.strictly(() -> {
        member.poll(Duration.ofMillis(50)).forEach(records::add);
        return !records.isEmpty();
      });
      assertEquals(3, value("InFlightMessageCount", "group", "s", "topic", "shared"));
      assertEquals(1, value("InFlightBatchCount", "group", "s"));
      assertEquals(1, value("ShareSessionsCount"));
      assertEquals(1, value("SharePartitionsCount"));
      assertEquals(1, value("share-group-count", "state", "Stable"));
      assertTrue(value("share-group-rebalance-count") > 0);
      assertTrue(value("TotalShareFetchRequestsPerSec", "topic", "shared") > 0);
      assertTrue(histogram("PartitionLoadTimeMs").max() > 0);

      long expired = value("DelayedShareFetchMetrics ExpiresPerSec");
      member.acknowledge(records.get(0), AcknowledgeType.ACCEPT);
      member.acknowledge(records.get(1), AcknowledgeType.ACCEPT);
      member.acknowledge(records.get(2), AcknowledgeType.REJECT);
      member.commitSync();
      assertEquals(2, value("RecordAcknowledgementsPerSec", "ackType", "Accept"));
      assertEquals(1, value("RecordAcknowledgementsPerSec", "ackType", "Reject"));
      assertEquals(1, value("TotalShareAcknowledgementRequestsPerSec", "topic", "shared"));
      assertEquals(0, value("InFlightMessageCount", "group", "s"));
      Await.strictly(() ->
          member.poll(Duration.ofMillis(50)).isEmpty()
              && value("DelayedShareFetchMetrics ExpiresPerSec") > expired);
    }
    assertEquals(1, value("share-coordinator-metrics num-partitions", "state", "active"));
    assertEquals(0, value("last-pruned-offset", "partition", "0"));
    assertTrue(value("write-total") >= 2);
    assertTrue(fraction("write-latency-avg") > 0);
    assertTrue(fraction("write-latency-max") >= fraction("write-latency-avg"));
    checkFailingShareMember();
  }

  private void checkFailingShareMember() throws Exception {
    var described = admin.describeTopics(List.of("shared")).allTopicNames().get();
    var id = described.values().iterator().next().topicId();
    Uuid topicId = new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    Await.strictly(() -> value("ShareSessionsCount") == 0);
    long evictions = value("ShareSessionEvictionsPerSec");
    try (RawKafkaClient member = new RawKafkaClient(cluster.address())) {
      member.sendAndReceive(
          ShareFetch.Response.class, ApiKey.SHARE_FETCH, 1, shareFetch("lost", topicId, 7));
      assertEquals(1, value("FailedShareFetchRequestsPerSec", "topic", "shared"));

      var unacquired = new ShareAcknowledge.Request.AcknowledgementBatch(9, 9, List.of((byte) 1));
      var partition = new ShareAcknowledge.Request.AcknowledgePartition(0, List.of(unacquired));
      var topic = new ShareAcknowledge.Request.AcknowledgeTopic(topicId, List.of(partition));
      member.sendAndReceive(
          ShareAcknowledge.Response.class,
          ApiKey.SHARE_ACKNOWLEDGE,
          1,
          new ShareAcknowledge.Request("s", "lost", 1, false, List.of(topic)));
      assertEquals(1, value("FailedShareAcknowledgementRequestsPerSec", "topic", "shared"));
      assertEquals(2, value("RecordAcknowledgementsPerSec", "ackType", "Accept"));

      member.send(ApiKey.SHARE_FETCH, 1, shareFetch("waiting", topicId, 0));
      Await.strictly(() -> value("PurgatorySize", "delayedOperation", "ShareFetch") == 1);
    }
    Await.strictly(() -> value("PurgatorySize", "delayedOperation", "ShareFetch") == 0);
    Await.strictly(() -> value("ShareSessionEvictionsPerSec") == evictions + 2);
  }

  private static ShareFetch.Request shareFetch(String member, Uuid topicId, int partition) {
    var topic =
        new ShareFetch.Request.FetchTopic(
            topicId, List.of(new ShareFetch.Request.FetchPartition(partition, List.of())));
    return new ShareFetch.Request(
        "s", member, 0, 600_000, 1, 1 << 20, 10, 10, (byte) 0, false, List.of(topic), List.of());
  }

  @Test
  void quotaShowsInTheThrottleTime() throws Exception {
    createTopic("throttled", Map.of());
    var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "greedy"));
    var quota = new ClientQuotaAlteration.Op("producer_byte_rate", 1000.0);
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(quota)))).all().get();
    assertEquals(0, histogram("ThrottleTimeMs", "request", "Produce").max());
    try (var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers", cluster.bootstrap(),
                "client.id", "greedy",
                "enable.idempotence", "false"),
            new StringSerializer(),
            new StringSerializer())) {
      Await.strictly(() -> {
        producer.send(new ProducerRecord<>("throttled", "x".repeat(20_000))).get();
        return histogram("ThrottleTimeMs", "request", "Produce").max() > 1_000_000;
      });
    }
  }

  @Test
  void reassignmentAndBlockedDeletionAreReported(@TempDir Path otherDir) throws Exception {
    createTopic("moved", Map.of());
    assertEquals(ErrorCode.NONE, produce("moved", batch(Compression.NONE, 5)));
    TopicPartition moved = new TopicPartition("moved", 0);
    try (KafkaBroker other =
        cluster.startAnother(1, otherDir, Map.of("listeners", "PLAINTEXT://127.0.0.1:0"))) {
      Await.strictly(() -> admin.describeCluster().nodes().get().size() == 2);
      admin
          .alterPartitionReassignments(
              Map.of(moved, Optional.of(new NewPartitionReassignment(List.of(0, 1)))))
          .all()
          .get();
      Await.strictly(() -> admin.listPartitionReassignments().reassignments().get().isEmpty());
      long bytes = value("Size", "topic", "moved");
      assertEquals(bytes, value("ReassignmentBytesOutPerSec"));
      assertEquals(
          bytes, ((Number) read(other.metrics(), "ReassignmentBytesInPerSec")).longValue());
      assertTrue(((Number) read(other.metrics(), "MinFetchRate")).doubleValue() > 0);
      assertTrue(histogram("RequestRateAndQueueTimeMs", "broker-id", "1").count() > 0);

      assertEquals(ErrorCode.NONE, produce("moved", batch(Compression.NONE, 5)));
      assertEquals(bytes, value("ReassignmentBytesOutPerSec"), "the reassignment has ended");
    }
    Await.strictly(() -> admin.describeCluster().nodes().get().size() == 1);
    var _ = admin.deleteTopics(List.of("moved"));
    Await.eventually(() ->
        assertEquals(
            List.of(1L, 1L, 1L, 1L),
            Stream.of(
                    "TopicsToDeleteCount",
                    "ReplicasToDeleteCount",
                    "TopicsIneligibleToDeleteCount",
                    "ReplicasIneligibleToDeleteCount")
                .map(this::value)
                .toList()));
  }

  private void createTopic(String name, Map<String, String> configs) throws Exception {
    admin
        .createTopics(List.of(new NewTopic(name, Map.of(0, List.of(0))).configs(configs)))
        .all()
        .get();
    admin.listOffsets(Map.of(new TopicPartition(name, 0), OffsetSpec.latest())).all().get();
  }

  /** Returns a batch of records without a key, of 1000 bytes each. */
  private static ByteBuf batch(Compression codec, int records) {
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(batch).compression(codec);
    for (int i = 0; i < records; i++) {
      builder.append(System.currentTimeMillis(), (byte[]) null, new byte[991]);
    }
    builder.finish();
    return batch;
  }

  private ErrorCode produce(String topic, ByteBuf records) throws IOException {
    return produce(topic, records, 9);
  }

  private ErrorCode produce(String topic, ByteBuf records, int version) throws IOException {
    var partition = new Produce.Request.PartitionProduceData(0, RecordsPayload.of(records));
    var request =
        new Produce.Request(
            null,
            (short) -1,
            30_000,
            List.of(new Produce.Request.TopicProduceData(topic, Uuid.ZERO, List.of(partition))));
    return ErrorCode.forCode(
        client
            .sendAndReceive(Produce.Response.class, ApiKey.PRODUCE, version, request)
            .responses()
            .get(0)
            .partitionResponses()
            .get(0)
            .errorCode());
  }

  private long value(String name, String... labels) {
    return ((Number) read(cluster.brokerMetrics(), name, labels)).longValue();
  }

  private double fraction(String name) {
    return (Double) read(cluster.brokerMetrics(), name);
  }

  private SummaryMetricSnapshot histogram(String name, String... labels) {
    return (SummaryMetricSnapshot) read(cluster.brokerMetrics(), name, labels);
  }

  /** Returns the first series with these labels. The MBean's type may precede the JMX name. */
  static Object read(ServerMetricsReader metrics, String name, String... labels) {
    return metrics.read().join().families().stream()
        .filter(family ->
            family.name().equals(name)
                || (family.descriptor().mbeanType() + " " + family.name()).endsWith("=" + name))
        .flatMap(family -> family.samples().stream())
        .filter(sample ->
            Collections.indexOfSubList(sample.labels().namesAndValues(), List.of(labels)) >= 0)
        .findFirst()
        .orElseThrow(() -> new AssertionError("no series " + name + List.of(labels)))
        .value();
  }
}
