package io.castellan.server.balance;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReassignmentCallsTest {
  private static final int LIMIT = 10_000;
  private static final short OK = 0;

  private int elections;

  @Test
  void electsMoreLeadersThanOneRequestMayChange() {
    var all = IntStream.rangeClosed(0, LIMIT).mapToObj(i -> new PartitionId("t", i)).toList();
    try (var client =
        new ClusterClient(
            () -> List.of(new HostPort("scripted", 1)), (address, id) -> new Controller())) {
      assertEquals(
          Set.of(all.get(0), all.get(LIMIT)),
          ReassignmentCalls.electPreferred(client, all).keySet());
    }
    assertEquals(all.size(), elections);
  }

  /** It has the limit of Apache's KRaft controller. The first and the last election fail. */
  private final class Controller implements KafkaSender {
    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      return CompletableFuture.completedFuture(respond(call));
    }

    private <R extends Record, T> T respond(KafkaCall<R, T> call) {
      var brokers = List.of(new Metadata.Response.Broker(1, "scripted", 1, null));
      Object response =
          call.request().apply(call.maxVersion()) instanceof ElectLeaders.Request request
              ? elect(requireNonNull(request.topicPartitions()).get(0).partitions())
              : new Metadata.Response(0, brokers, null, 1, List.of(), 0, OK);
      return call.convert().apply(call.responseType().cast(response));
    }

    private ElectLeaders.Response elect(List<Integer> partitions) {
      if (partitions.size() > LIMIT) {
        return new ElectLeaders.Response(0, ErrorCode.POLICY_VIOLATION.code(), List.of());
      }
      elections += partitions.size();
      short failed = ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE.code();
      var results =
          partitions.stream()
              .map(i ->
                  new ElectLeaders.Response.PartitionResult(i, i % LIMIT == 0 ? failed : OK, null))
              .toList();
      return new ElectLeaders.Response(
          0, OK, List.of(new ElectLeaders.Response.ReplicaElectionResult("t", results)));
    }

    @Override
    public void close() {}
  }
}
