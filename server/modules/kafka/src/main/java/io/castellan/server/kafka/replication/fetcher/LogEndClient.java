package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch.Request.OffsetForLeaderPartition;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch.Request.OffsetForLeaderTopic;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.LogEndLookup;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Looks up followers' log ends with OffsetForLeaderEpoch. Apache Kafka refuses that as it does any
 * request for a partition that it does not lead. A follower whose log is damaged reports its end
 * with CORRUPT_MESSAGE.
 */
public final class LogEndClient implements LogEndLookup {
  private static final int FIRST_WITH_REPLICA_ID = 3;
  private static final int DAMAGED = ErrorCode.CORRUPT_MESSAGE.code();

  /** A broker that takes longer to respond has been cut off. */
  private static final long SILENCE_MS = 2000;

  private final int brokerId;
  private final long timeoutMs;
  private final IntFunction<@Nullable BrokerClient> clients;
  private final Clock clock;

  /** For each broker, the time of the first request since its last response. */
  private final Map<Integer, Long> askedMs = new ConcurrentHashMap<>();

  /** When a broker that was cut off responded again. It then still has to learn its roles. */
  private final Map<Integer, Long> returnedMs = new ConcurrentHashMap<>();

  /** Takes a function that returns the connection to a broker, or null while that is down. */
  public LogEndClient(
      int brokerId, long timeoutMs, IntFunction<@Nullable BrokerClient> clients, Clock clock) {
    this.clock = clock;
    this.brokerId = brokerId;
    this.timeoutMs = timeoutMs;
    this.clients = clients;
  }

  @Override
  public long timeoutMs() {
    return timeoutMs;
  }

  @Override
  public boolean isCutOff(int broker) {
    Long returned = returnedMs.get(broker);
    return clients.apply(broker) != null
        && (isSilence(askedMs.get(broker))
            || (returned != null && clock.monotonicMs() - returned < timeoutMs));
  }

  private boolean isSilence(@Nullable Long sinceMs) {
    return sinceMs != null && clock.monotonicMs() - sinceMs > SILENCE_MS;
  }

  private void onOutcome(int broker, @Nullable Throwable failure) {
    boolean responded =
        failure == null
            || (failure.getCause() instanceof BrokerException cause
                && cause.kind() == BrokerException.Kind.UNSUPPORTED_VERSION);
    if (responded && isSilence(askedMs.remove(broker))) {
      returnedMs.put(broker, clock.monotonicMs());
    }
  }

  @Override
  public CompletableFuture<FollowerLog> logEnd(
      int broker, TopicPartition partition, int leaderEpoch) {
    BrokerClient client = clients.apply(broker);
    if (client == null) {
      askedMs.remove(broker);
      return CompletableFuture.failedFuture(new IOException("Broker " + broker + " is down"));
    }
    var wanted = new OffsetForLeaderPartition(partition.partition(), leaderEpoch, leaderEpoch);
    var request =
        new OffsetForLeaderEpoch.Request(
            brokerId, List.of(new OffsetForLeaderTopic(partition.topic(), List.of(wanted))));
    askedMs.putIfAbsent(broker, clock.monotonicMs());
    return client
        .send(
            KafkaCall.of(request, OffsetForLeaderEpoch.Response.class).since(FIRST_WITH_REPLICA_ID))
        .whenComplete((response, failure) -> onOutcome(broker, failure))
        .thenApply(response -> response.topics().get(0).partitions().get(0))
        .thenCompose(end ->
            end.errorCode() == ErrorCode.NONE.code() || end.errorCode() == DAMAGED
                ? CompletableFuture.completedFuture(
                    new FollowerLog(
                        new LeaderEpochEndOffset(end.leaderEpoch(), end.endOffset()),
                        end.errorCode() == DAMAGED))
                : CompletableFuture.failedFuture(
                    new IOException(ErrorCode.forCode(end.errorCode()).name())));
  }
}
