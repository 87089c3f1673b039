package io.castellan.server.main;

import static io.castellan.server.main.ClassArchive.TIMEOUT_MS;
import static io.castellan.server.main.ClassArchive.check;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The Kafka requests of the {@link ClassArchive} training run: those of an idempotent producer and
 * of a consumer that first follows it and then reads a backlog.
 */
final class ClassArchiveKafkaWorkload {
  private static final String TOPIC = "training";
  private static final int MAX_BYTES = 1 << 20;
  private static final int RECORDS_PER_BATCH = 10;
  private static final short ACKS_ALL = -1;

  /** Enough large batches that the first is no longer assumed to be in the page cache. */
  private static final int BACKLOG_BATCHES = 6;

  private static final int SMALL_VALUE_STEP_BYTES = 30;
  private static final int LARGE_VALUE_STEP_BYTES = 10_000;

  private final BlockingKafkaClient client;

  ClassArchiveKafkaWorkload(BlockingKafkaClient client) {
    this.client = client;
  }

  /**
   * Creates a topic, and produces and fetches a small batch and then a backlog.
   *
   * @return the topic's ID
   */
  Uuid run() throws Exception {
    Uuid topicId = createTopic();
    InitProducerId.Response producer =
        client.send(
            KafkaCall.of(
                new InitProducerId.Request(null, TIMEOUT_MS, -1, (short) -1),
                InitProducerId.Response.class));
    check(ApiKey.INIT_PRODUCER_ID, producer.errorCode());
    var produced = produce(topicId, producer, 0, SMALL_VALUE_STEP_BYTES);
    CompletableFuture.allOf(produced, fetch(topicId, 0, /* openSession= */ false)).join();
    for (int batch = 1; batch <= BACKLOG_BATCHES; batch++) {
      produce(topicId, producer, batch * RECORDS_PER_BATCH, LARGE_VALUE_STEP_BYTES).join();
    }
    fetch(topicId, earliestOffset(), /* openSession= */ true).join();
    return topicId;
  }

  private long earliestOffset() throws Exception {
    var earliest =
        client.send(TopicCalls.listOffset(new TopicCalls.Lookup(TOPIC, 0, TopicCalls.EARLIEST)));
    check(ApiKey.LIST_OFFSETS, earliest.error().code());
    return earliest.offset();
  }

  private Uuid createTopic() throws Exception {
    var topic = new CreateTopics.Request.CreatableTopic(TOPIC, 1, (short) 1, List.of(), List.of());
    var create = new CreateTopics.Request(List.of(topic), TIMEOUT_MS, false);
    CreateTopics.Response created = client.send(KafkaCall.of(create, CreateTopics.Response.class));
    check(ApiKey.CREATE_TOPICS, created.topics().get(0).errorCode());
    var describe =
        new Metadata.Request(
            List.of(new Metadata.Request.Topic(Uuid.ZERO, TOPIC)), false, false, false);
    return client.send(KafkaCall.of(describe, Metadata.Response.class)).topics().get(0).topicId();
  }

  private CompletableFuture<Void> produce(
      Uuid topicId, InitProducerId.Response producer, int firstSequence, int valueStepBytes) {
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder =
        new RecordBatchBuilder(batch)
            .producer(producer.producerId(), producer.producerEpoch(), firstSequence, false);
    for (int i = 0; i < RECORDS_PER_BATCH; i++) {
      builder.append(
          System.currentTimeMillis(),
          i % 2 == 0 ? null : new byte[i],
          new byte[i * valueStepBytes]);
    }
    builder.finish();
    var partition = new Produce.Request.PartitionProduceData(0, RecordsPayload.of(batch));
    var topic = new Produce.Request.TopicProduceData("", topicId, List.of(partition));
    return client
        .async()
        .send(
            KafkaCall.of(
                new Produce.Request(null, ACKS_ALL, TIMEOUT_MS, List.of(topic)),
                Produce.Response.class))
        .thenApply(response -> response.responses().get(0).partitionResponses().get(0))
        .thenAccept(result -> check(ApiKey.PRODUCE, result.errorCode()));
  }

  private CompletableFuture<Void> fetch(Uuid topicId, long offset, boolean openSession) {
    var partition =
        new Fetch.Request.Partition(0, -1, offset, -1, -1, MAX_BYTES, Uuid.ZERO, Long.MAX_VALUE);
    return client
        .async()
        .send(
            KafkaCall.of(
                new Fetch.Request(
                    null,
                    -1,
                    new Fetch.Request.ReplicaState(-1, -1),
                    /* maxWaitMs= */ 500,
                    /* minBytes= */ 1,
                    MAX_BYTES,
                    /* isolationLevel= */ (byte) 0,
                    /* sessionId= */ 0,
                    /* sessionEpoch= */ openSession ? 0 : -1,
                    List.of(new Fetch.Request.Topic("", topicId, List.of(partition))),
                    List.of(),
                    ""),
                Fetch.Response.class))
        .thenApply(response -> response.responses().get(0).partitions().get(0))
        .thenAccept(result -> check(ApiKey.FETCH, result.errorCode()));
  }
}
