package io.castellan.compat.bench;

import io.castellan.compat.harness.Await;
import io.castellan.compat.kafka.RawKafkaConnection;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Sends the same Produce requests to several brokers at the same time, over one connection each.
 *
 * <p>It replays one encoded request, which leaves nearly all CPU time to the brokers. The request
 * has acks=1 and a batch of 1 KiB records that fills the Java producer's default {@code
 * batch.size}.
 */
final class LockstepProducer implements AutoCloseable {
  private static final String TOPIC = "bench";
  private static final int RECORDS_PER_SECOND = 40_000;
  private static final int RECORDS_PER_BATCH = 15;
  private static final long REQUEST_INTERVAL_NANOS =
      Duration.ofSeconds(RECORDS_PER_BATCH).toNanos() / RECORDS_PER_SECOND;
  private static final int METADATA_VERSION = 12;
  private static final int PRODUCE_VERSION = 11;
  private static final int TIMEOUT_MS = 30_000;

  private final List<RawKafkaConnection> brokers = new ArrayList<>();
  private final byte[] request = encodeRequest();

  /** Connects to one more broker, and waits until it has auto-created the topic. */
  void connect(int port) {
    try {
      RawKafkaConnection broker = new RawKafkaConnection(port);
      brokers.add(broker);
      Await.until(
          "a leader for the topic " + TOPIC,
          Duration.ofMillis(TIMEOUT_MS),
          () -> hasLeader(broker));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Produces for the given time, and returns the bytes of record values that each broker has
   * acknowledged. A slow broker delays the others, so that all do the same work.
   */
  long produce(Duration duration) throws IOException {
    long startNanos = System.nanoTime();
    long requests = 0;
    while (System.nanoTime() - startNanos < duration.toNanos()) {
      BenchmarkMain.sleepUntil(startNanos + requests * REQUEST_INTERVAL_NANOS);
      // A broker's position decides whether it has to wake up an idle CPU.
      Collections.shuffle(brokers);
      for (RawKafkaConnection broker : brokers) {
        broker.write(request);
      }
      for (RawKafkaConnection broker : brokers) {
        requireSuccess(broker.read());
      }
      requests++;
    }
    return requests * RECORDS_PER_BATCH * BenchmarkLoadGenerator.RECORD_SIZE;
  }

  private static boolean hasLeader(RawKafkaConnection broker) {
    List<Metadata.Request.Topic> topics = List.of(new Metadata.Request.Topic(Uuid.ZERO, TOPIC));
    try {
      Metadata.Response response =
          broker.sendAndReceive(
              ApiKey.METADATA,
              METADATA_VERSION,
              new Metadata.Request(topics, true, false, false),
              Metadata.Response.class);
      return response != null
          && response.topics().get(0).partitions().stream().anyMatch(p -> p.leaderId() >= 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] encodeRequest() {
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(batch);
    for (int i = 0; i < RECORDS_PER_BATCH; i++) {
      builder.append(
          System.currentTimeMillis(), null, new byte[BenchmarkLoadGenerator.RECORD_SIZE]);
    }
    builder.finish();
    var partition = new Produce.Request.PartitionProduceData(0, RecordsPayload.of(batch));
    var topic = new Produce.Request.TopicProduceData(TOPIC, Uuid.ZERO, List.of(partition));
    return RawKafkaConnection.encode(
        ApiKey.PRODUCE,
        PRODUCE_VERSION,
        new Produce.Request(null, (short) 1, TIMEOUT_MS, List.of(topic)));
  }

  private static void requireSuccess(byte[] frame) {
    Produce.Response response =
        RawKafkaConnection.decode(ApiKey.PRODUCE, PRODUCE_VERSION, Produce.Response.class, frame);
    ScaleKafkaCluster.requireNoError(
        response.responses().get(0).partitionResponses().get(0).errorCode());
  }

  @Override
  public void close() throws IOException {
    for (RawKafkaConnection broker : brokers) {
      broker.close();
    }
  }
}
