package io.castellan.compat.bench;

import static io.castellan.compat.bench.ScaleKafkaCluster.await;
import static io.castellan.compat.bench.ScaleKafkaCluster.call;
import static java.util.Objects.requireNonNull;

import io.castellan.compat.kafka.RawKafkaConnection;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Measures 100,000 partitions on each broker of a {@link ScaleKafkaCluster}, with one record in
 * each partition. A failover or restart ends when every partition serves its record again.
 */
final class PartitionScaleScenario implements ScaleScenario {
  private static final int TOPICS_PER_REQUEST = 100;
  private static final int METADATA_REQUESTS = 100;
  private static final int PRODUCE_VERSION = 7;
  private static final int PRODUCE_TIMEOUT_MS = 50_000;
  private static final int LIST_OFFSETS_VERSION = 2;
  private static final long LATEST_OFFSET = -1;

  private final String name;
  private final IntUnaryOperator topicCountOfSize;

  private PartitionScaleScenario(String name, IntUnaryOperator topicCountOfSize) {
    this.name = name;
    this.topicCountOfSize = topicCountOfSize;
  }

  /** Returns a benchmark scenario that scales the number of topics, with two partitions in each. */
  static PartitionScaleScenario manySmallTopics() {
    return new PartitionScaleScenario("small topics", partitions -> partitions / 2);
  }

  /** Returns a benchmark scenario that scales the number of partitions in ten topics. */
  static PartitionScaleScenario fewLargeTopics() {
    return new PartitionScaleScenario("large topics", partitions -> 10);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int fullSize() {
    return 100_000;
  }

  @Override
  public void run(int size, ScaleStepMeter meter) throws IOException {
    try (ScaleKafkaCluster cluster = new ScaleKafkaCluster()) {
      int topicCount = topicCountOfSize.applyAsInt(size);
      Topics topics = new Topics(cluster, topicCount, size / topicCount);
      meter.measure("create", cluster, topics::create);
      meter.measure("first record", cluster, topics::produce);
      meter.measure(METADATA_REQUESTS + " full Metadata", cluster, topics::requestAllMetadata);
      meter.measure("controller failover", cluster, () -> replaceController(cluster));
      int survivor = cluster.controllerId();
      int victim = 1 - survivor;
      meter.measure(
          "leader failover",
          cluster,
          () -> {
            cluster.broker(victim).kill();
            topics.awaitRecordsOn(survivor);
            cluster.expireRegistration(victim);
          });
      meter.measure(
          "restart after kill -9",
          cluster,
          () -> {
            cluster.broker(survivor).kill();
            cluster.start(survivor);
            topics.awaitRecordsOn(survivor);
          });
      meter.measure(
          "clean restart",
          cluster,
          () -> {
            cluster.broker(survivor).stop();
            cluster.start(survivor);
            topics.awaitRecordsOn(survivor);
          });
      meter.measure(
          "follower rejoins the ISR",
          cluster,
          () -> {
            cluster.start(victim);
            topics.awaitFullIsr(survivor);
          });
    }
  }

  /**
   * Forces a controller election, creates a marker topic and waits until both brokers know that
   * topic. A broker learns of the marker topic only after the new controller has sent it the state
   * of all other topics.
   */
  private static void replaceController(ScaleKafkaCluster cluster) throws IOException {
    cluster.deleteZnode("/controller");
    List<String> marker = List.of("after-controller-failover");
    await("the new controller", () -> cluster.createTopics(marker, 1));
    for (int id = 0; id < ScaleKafkaCluster.BROKERS; id++) {
      try (RawKafkaConnection broker = cluster.connect(id)) {
        await(
            "the new controller's topic",
            () -> allPartitions(metadata(broker, marker), partition -> partition.leaderId() >= 0));
      }
    }
  }

  private static List<Metadata.Response.Topic> metadata(
      RawKafkaConnection broker, List<String> topics) throws IOException {
    Metadata.Request request =
        new Metadata.Request(
            topics.stream().map(topic -> new Metadata.Request.Topic(Uuid.ZERO, topic)).toList(),
            false,
            false,
            false);
    return call(
            broker,
            ApiKey.METADATA,
            ScaleKafkaCluster.METADATA_VERSION,
            request,
            Metadata.Response.class)
        .topics();
  }

  private static boolean allPartitions(
      List<Metadata.Response.Topic> topics, Predicate<Metadata.Response.Partition> condition) {
    return topics.stream()
        .allMatch(
            topic -> topic.errorCode() == 0 && topic.partitions().stream().allMatch(condition));
  }

  /**
   * The topics of this benchmark scenario, split into batches. Each request, including each poll of
   * the topics' state, covers one batch.
   */
  private static final class Topics {
    private final ScaleKafkaCluster cluster;
    private final int partitionsPerTopic;
    private final List<List<String>> batches = new ArrayList<>();

    Topics(ScaleKafkaCluster cluster, int count, int partitionsPerTopic) {
      this.cluster = cluster;
      this.partitionsPerTopic = partitionsPerTopic;
      int batchSize = count < TOPICS_PER_REQUEST ? 1 : TOPICS_PER_REQUEST;
      for (int from = 0; from < count; from += batchSize) {
        // Use a topic name with a dot or an underscore, so that the broker also checks it for
        // collisions with other names.
        batches.add(
            IntStream.range(from, Math.min(count, from + batchSize))
                .mapToObj(i -> "orders.events_" + i)
                .toList());
      }
    }

    void create() throws IOException {
      for (List<String> batch : batches) {
        if (!cluster.createTopics(batch, partitionsPerTopic)) {
          throw new IllegalStateException("The controller changed while topics were created");
        }
      }
      for (int id = 0; id < ScaleKafkaCluster.BROKERS; id++) {
        awaitFullIsr(id);
      }
    }

    /** Writes one record to each partition with acks=all. */
    void produce() throws IOException {
      for (int id = 0; id < ScaleKafkaCluster.BROKERS; id++) {
        try (RawKafkaConnection broker = cluster.connect(id)) {
          for (List<String> batch : batches) {
            List<Produce.Request.TopicProduceData> data = new ArrayList<>();
            for (Metadata.Response.Topic topic : metadata(broker, batch)) {
              data.add(oneRecordPerPartition(topic, id));
            }
            Produce.Request request =
                new Produce.Request(null, (short) -1, PRODUCE_TIMEOUT_MS, data);
            call(broker, ApiKey.PRODUCE, PRODUCE_VERSION, request, Produce.Response.class)
                .responses()
                .stream()
                .flatMap(topic -> topic.partitionResponses().stream())
                .forEach(partition -> ScaleKafkaCluster.requireNoError(partition.errorCode()));
          }
        }
      }
    }

    private static Produce.Request.TopicProduceData oneRecordPerPartition(
        Metadata.Response.Topic topic, int leader) {
      List<Produce.Request.PartitionProduceData> partitions = new ArrayList<>();
      for (Metadata.Response.Partition partition : topic.partitions()) {
        if (partition.leaderId() == leader) {
          ByteBuf records = Unpooled.buffer();
          new RecordBatchBuilder(records)
              .append(System.currentTimeMillis(), null, new byte[10])
              .finish();
          partitions.add(
              new Produce.Request.PartitionProduceData(
                  partition.partitionIndex(), RecordsPayload.of(records)));
        }
      }
      return new Produce.Request.TopicProduceData(
          requireNonNull(topic.name()), Uuid.ZERO, partitions);
    }

    /** Requests the metadata of all topics. The responses are read but not decoded. */
    void requestAllMetadata() throws IOException {
      byte[] request =
          RawKafkaConnection.encode(
              ApiKey.METADATA,
              ScaleKafkaCluster.METADATA_VERSION,
              new Metadata.Request(null, false, false, false));
      try (RawKafkaConnection broker = cluster.connect(cluster.controllerId())) {
        for (int i = 0; i < METADATA_REQUESTS; i++) {
          broker.write(request);
          broker.read();
        }
      }
    }

    /** Waits until the broker reports both replicas of every partition as in sync. */
    void awaitFullIsr(int id) throws IOException {
      try (RawKafkaConnection broker = cluster.connect(id)) {
        for (List<String> batch : batches) {
          await(
              "the full ISR of " + batch.get(0),
              () ->
                  allPartitions(
                      metadata(broker, batch),
                      partition -> partition.isrNodes().size() == ScaleKafkaCluster.BROKERS));
        }
      }
    }

    /** Waits until the broker leads every partition, with the record below the high watermark. */
    void awaitRecordsOn(int id) throws IOException {
      List<ListOffsets.Request.Partition> partitions =
          IntStream.range(0, partitionsPerTopic)
              .mapToObj(index -> new ListOffsets.Request.Partition(index, -1, LATEST_OFFSET, 1))
              .toList();
      try (RawKafkaConnection broker = cluster.connect(id)) {
        for (List<String> batch : batches) {
          List<ListOffsets.Request.Topic> topics =
              batch.stream()
                  .map(topic -> new ListOffsets.Request.Topic(topic, partitions))
                  .toList();
          ListOffsets.Request request = new ListOffsets.Request(-1, (byte) 0, topics, 0);
          await(
              "broker " + id + " to serve the records of " + batch.get(0),
              () ->
                  call(
                          broker,
                          ApiKey.LIST_OFFSETS,
                          LIST_OFFSETS_VERSION,
                          request,
                          ListOffsets.Response.class)
                      .topics()
                      .stream()
                      .flatMap(topic -> topic.partitions().stream())
                      .allMatch(partition -> partition.offset() == 1));
        }
      }
    }
  }
}
