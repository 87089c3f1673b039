package io.castellan.server.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.records.OutgoingRecord;
import io.castellan.server.ops.records.TopicLeaders;
import io.castellan.server.ops.records.TopicWriter;
import io.castellan.server.ops.topics.TopicOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Uses a partition for each running broker, so that it reaches each advertised address. */
record KafkaRoundTrip(KafkaClusterClient kafka) implements RoundTrip {
  private static final int MAX_REPLICAS = 3;
  private static final int FETCH_BYTES = 4096;

  @Override
  @SuppressWarnings("try") // The resource only cleans up.
  public String run(String name) throws IOException, InterruptedException {
    int brokers = kafka.metadata(List.of()).brokers().size();
    var topics =
        new TopicOperations(kafka, new ChangeBarrier(kafka.cluster(), TIMEOUT_MS, late -> {}));
    try (var unused = RoundTrip.deleting(() -> topics.delete(name))) {
      topics.create(
          name,
          brokers,
          (short) Math.min(brokers, MAX_REPLICAS),
          Map.of("compression.type", "producer"));
      produce(name, brokers);
      for (var partition : kafka.topic(name).partitions()) {
        var from = new TopicCalls.From(name, partition.partitionIndex(), 0, FETCH_BYTES);
        TopicCalls.Fetched fetched = kafka.send(partition.leaderId(), TopicCalls.fetch(from));
        ClusterException.check(fetched.error().code(), null, "read topic " + name);
        RoundTrip.requireMessage(name, ByteBufUtil.getBytes(fetched.batches()));
      }
    }
    return "produced and consumed a record on "
        + NumberAndTimeFormatter.count(brokers, "partition");
  }

  private void produce(String topic, int partitions) throws IOException, InterruptedException {
    var leaders = new TopicLeaders(kafka.cluster(), List.of(topic), TIMEOUT_MS, retry -> {});
    var writer = new TopicWriter(leaders, topic, Compression.NONE);
    byte[] message = topic.getBytes(UTF_8);
    for (int partition = 0; partition < partitions; partition++) {
      writer.add(
          new OutgoingRecord(
              partition + 1L, partition, Clock.SYSTEM.wallClockMs(), message, message, List.of()));
    }
    TopicWriter.Failure failure = writer.finish().failure();
    if (failure != null) {
      throw new IOException(failure.reason());
    }
  }
}
