package io.castellan.server.tool.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.records.OutgoingRecord;
import io.castellan.server.ops.records.TopicTracker;
import io.castellan.server.ops.records.TopicWriter;
import io.castellan.server.ops.topics.TopicOperations;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBufUtil;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Uses a partition for each running broker, so that it reaches each advertised address.
 *
 * @param keptTopic the topic that all tests share if {@code delete.topic.enable} is false
 */
record KafkaRoundTrip(KafkaClusterClient kafka, String keptTopic) implements RoundTrip {
  private static final int MAX_REPLICAS = 3;
  private static final int FETCH_BYTES = 4096;
  private static final Map<String, String> CONFIG = Map.of("compression.type", "producer");

  @Override
  @SuppressWarnings("try") // The resource only cleans up.
  public String run(String name) throws IOException, InterruptedException {
    int brokers = kafka.metadata(List.of()).brokers().size();
    var topics =
        new TopicOperations(kafka, new ChangeBarrier(kafka.cluster(), TIMEOUT_MS, late -> {}));
    // Deleting the unused name asks the controller, and needs no right to describe its config.
    if (kafka
        .cluster()
        .sendToController(TopicAdminCalls.delete(name, TIMEOUT_MS))
        .is(ErrorCode.TOPIC_DELETION_DISABLED)) {
      // More replicas than the default could keep the cluster from shrinking.
      ignoring(Kind.CONFLICT, () -> topics.create(keptTopic, brokers, null, CONFIG));
      return exchange(keptTopic, name)
          + " of "
          + keptTopic
          + ", which remains because delete.topic.enable is false";
    }
    try (Closeable _ = () -> ignoring(Kind.NOT_FOUND, () -> topics.delete(name))) {
      topics.create(name, brokers, (short) Math.min(brokers, MAX_REPLICAS), CONFIG);
      return exchange(name, name);
    }
  }

  private static void ignoring(Kind kind, Runnable change) {
    try {
      change.run();
    } catch (OperationException e) {
      if (e.kind() != kind) {
        throw e;
      }
    }
  }

  private String exchange(String topic, String message) throws IOException, InterruptedException {
    Map<TopicCalls.From, Integer> leaders = new HashMap<>();
    for (var partition : kafka.topic(topic).partitions()) {
      var lookup = new TopicCalls.Lookup(topic, partition.partitionIndex(), TopicCalls.LATEST);
      TopicCalls.Found end = kafka.send(partition.leaderId(), TopicCalls.listOffset(lookup));
      ClusterException.check(end.error().code(), null, "read topic " + topic);
      leaders.put(
          new TopicCalls.From(topic, end.partition(), end.offset(), FETCH_BYTES),
          partition.leaderId());
    }
    if (leaders.isEmpty()) {
      throw new IOException("The brokers show no partition of topic " + topic + ".");
    }
    produce(topic, leaders.size(), message.getBytes(UTF_8));
    for (var each : leaders.entrySet()) {
      TopicCalls.Fetched fetched = kafka.send(each.getValue(), TopicCalls.fetch(each.getKey()));
      ClusterException.check(fetched.error().code(), null, "read topic " + topic);
      RoundTrip.requireMessage(message, ByteBufUtil.getBytes(fetched.batches()));
    }
    return "produced and consumed a record on "
        + NumberAndTimeFormatter.count(leaders.size(), "partition");
  }

  private void produce(String topic, int partitions, byte[] message)
      throws IOException, InterruptedException {
    var tracker = new TopicTracker(kafka.cluster(), List.of(topic), TIMEOUT_MS, retry -> {});
    var writer = new TopicWriter(tracker, topic, Compression.NONE);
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
