package io.castellan.server.kafka.metrics.cruisecontrol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Broker 1 is the only bootstrap server, and broker 2 leads both partitions. */
class MetricsTopicTest {
  private final Set<Integer> down = new HashSet<>();
  private final List<Integer> called = new ArrayList<>();
  private final List<Integer> written = new ArrayList<>();
  private ErrorCode firstPartitionError = ErrorCode.NONE;
  private final MetricsTopic topic =
      new MetricsTopic(
          new CruiseControlSettings(
              "metrics",
              null,
              1,
              List.of(),
              "",
              KafkaClientSecurityConfig.NONE,
              ConnectionTimeouts.of(1, 1),
              Compression.NONE,
              100_000,
              false),
          new ClusterClient(
              () -> List.of(new HostPort("broker", 1)),
              (address, id) -> new ScriptedMetricsBroker(address.port())));

  @Test
  void brokersOfTheLastResponseStandInForABootstrapServerThatIsDown() throws Exception {
    write();
    down.add(1);
    write();
    called.clear();
    write();
    assertEquals(List.of(0, 1, 0, 1, 0, 1), written);
    assertEquals(Set.of(2), Set.copyOf(called));
  }

  @Test
  void refusedPartitionDoesNotHoldBackItsLeadersOthers() {
    firstPartitionError = ErrorCode.NOT_ENOUGH_REPLICAS;
    assertThrows(ClusterException.class, this::write);
    assertEquals(List.of(1), written);
  }

  @Test
  void silentLeaderIsTriedOnce() {
    down.add(2);
    assertThrows(ClusterException.class, this::write);
    assertEquals(List.of(1, 2), called);
  }

  private void write() throws Exception {
    Stream<RawMetric> sample =
        IntStream.range(0, 10).mapToObj(each -> new RawMetric(2, 0, 0, "t" + each, -1, 0));
    topic.write(new ArrayList<>(sample.toList()), false);
  }

  private final class ScriptedMetricsBroker implements KafkaSender {
    private final int id;

    ScriptedMetricsBroker(int id) {
      this.id = id;
    }

    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      called.add(id);
      return down.contains(id)
          ? CompletableFuture.failedFuture(ClusterException.unavailable("down"))
          : CompletableFuture.completedFuture(respond(call));
    }

    private <R extends Record, T> T respond(KafkaCall<R, T> call) {
      Record response =
          call.request().apply(call.maxVersion()) instanceof Produce.Request request
              ? append(request.topicData().get(0).partitionData().get(0).index())
              : metadata();
      return call.convert().apply(call.responseType().cast(response));
    }

    @Override
    public void close() {}
  }

  private Produce.Response append(int partition) {
    ErrorCode error = partition == 0 ? firstPartitionError : ErrorCode.NONE;
    if (error == ErrorCode.NONE) {
      written.add(partition);
    }
    var leader = new Produce.Response.LeaderIdAndEpoch(-1, -1);
    var result =
        new Produce.Response.PartitionProduceResponse(
            partition, error.code(), 0, -1, 0, List.of(), null, leader);
    var results = new Produce.Response.TopicProduceResponse("metrics", Uuid.ZERO, List.of(result));
    return new Produce.Response(List.of(results), 0, List.of());
  }

  private static Metadata.Response metadata() {
    short none = ErrorCode.NONE.code();
    var brokers = Stream.of(1, 2).map(id -> new Metadata.Response.Broker(id, "broker", id, null));
    var partitions =
        Stream.of(0, 1)
            .map(index ->
                new Metadata.Response.Partition(
                    none, index, 2, 0, List.of(2), List.of(2), List.of()));
    var metrics =
        new Metadata.Response.Topic(none, "metrics", Uuid.ZERO, false, partitions.toList(), 0);
    return new Metadata.Response(0, brokers.toList(), null, 1, List.of(metrics), 0, none);
  }
}
