package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.health.BrokerHealth.LogDir;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Checks that each broker responds at its advertised address, by sending DescribeLogDirs with an
 * empty topic list. That request is cheap and also reports disk usage. Even an error response shows
 * that the broker is reachable.
 */
final class BrokerReachabilityProbe {
  /**
   * The timeout for probing a broker. It is longer than the connect timeout, so that a failed
   * connection is reported with its own, more precise error message.
   */
  static final int TIMEOUT_SECONDS = 4;

  private static final String NO_RESPONSE =
      "The broker did not respond within " + TIMEOUT_SECONDS + " s.";

  private final KafkaClusterClient kafka;
  private final Set<Integer> probed = new HashSet<>();
  private final Map<Integer, List<LogDir>> logDirs = new HashMap<>();
  private final Map<Integer, String> failures = new HashMap<>();
  private final Set<Integer> slow = new HashSet<>();

  BrokerReachabilityProbe(KafkaClusterClient kafka) {
    this.kafka = kafka;
  }

  /** Probes the registered brokers that are new to it, in parallel. Returns whether any were. */
  boolean probe(Metadata.Response metadata) {
    KafkaCall<?, List<LogDir>> call =
        PartitionCalls.logDirs(List.of())
            .map(response ->
                response.results().stream().map(BrokerReachabilityProbe::logDir).toList());
    Map<Integer, CompletableFuture<List<LogDir>>> pending = new HashMap<>();
    for (Metadata.Response.Broker broker : metadata.brokers()) {
      if (probed.add(broker.nodeId())) {
        pending.put(broker.nodeId(), kafka.sendAsync(broker.nodeId(), call));
      }
    }
    ClusterClient.await(
        CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
            .exceptionally(someFailure -> null)
            .completeOnTimeout(null, TIMEOUT_SECONDS, TimeUnit.SECONDS));
    pending.forEach(this::record);
    return !pending.isEmpty();
  }

  private void record(int brokerId, CompletableFuture<List<LogDir>> result) {
    if (!result.isDone()) {
      slow.add(brokerId);
      failures.put(brokerId, NO_RESPONSE);
      return;
    }
    try {
      logDirs.put(brokerId, ClusterClient.await(result));
    } catch (OperationException e) {
      // A managed service has responded that it lacks the API.
      if (e.kind() != Kind.UNSUPPORTED) {
        failures.put(brokerId, e.getMessage());
      }
    }
  }

  /** Returns the results. They also list unregistered brokers that have replicas, as down. */
  List<BrokerHealth> brokers(Metadata.Response metadata) {
    return BrokerHealth.of(metadata, logDirs, failures, slow);
  }

  /**
   * Adds a short timeout to a broker request, so that an unresponsive broker delays the caller only
   * briefly. The Kafka client's own timeout is much longer.
   */
  static <T> CompletableFuture<T> withTimeout(CompletableFuture<T> request) {
    CompletableFuture<T> limited = request.copy().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return limited.exceptionallyCompose(failure ->
        request.isDone()
            ? request
            : CompletableFuture.failedFuture(OperationException.unavailable(NO_RESPONSE)));
  }

  private static LogDir logDir(DescribeLogDirs.Response.Result result) {
    boolean hasSizes = result.totalBytes() >= 0 && result.usableBytes() >= 0;
    return new LogDir(
        result.logDir(),
        result.errorCode() == 0,
        hasSizes ? result.totalBytes() : null,
        hasSizes ? result.usableBytes() : null);
  }
}
