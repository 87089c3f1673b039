package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.transactions.TransactionSearch;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the hanging transactions that a health check reports: those whose last write is older than
 * the maximum transaction timeout. Results are cached. Thread-safe.
 */
final class HangingTransactionFinder {
  static final String PARTLY = "Some transactions";

  private static final long CACHE_MS = 60_000;

  /**
   * The cache lifetime after a search that failed or found a hanging transaction. It is short, so
   * that the page soon reflects an operator's fix.
   */
  private static final long SHORT_CACHE_MS = 10_000;

  /** The default of {@code transaction.max.timeout.ms}. */
  private static final long DEFAULT_MAX_TIMEOUT_MS = 900_000;

  /**
   * The outcome of one search for hanging transactions.
   *
   * @param gap why the search was incomplete, or null
   * @param failed whether a temporary failure occurred, so that any hanging transaction may have
   *     been missed
   */
  private record Result(
      List<HangingTransaction> found, @Nullable String gap, boolean failed, long expiresAtMs) {}

  private volatile Result cached = new Result(List.of(), null, false, Long.MIN_VALUE);

  /**
   * Returns the hanging transactions in the topics that {@code metadata} lists.
   *
   * @param reachable the ids of brokers that are known to respond
   */
  List<HangingTransaction> find(
      KafkaClusterClient kafka,
      Metadata.Response metadata,
      List<Integer> reachable,
      List<SkippedHealthCheck> skipped) {
    Result result = cached;
    if (reachable.isEmpty() || reachable.size() < metadata.brokers().size()) {
      // The search for hanging transactions needs a response from every broker, because an
      // unresponsive broker may be the coordinator of an open transaction.
      result = new Result(result.found(), "This needs a response from every broker.", true, 0);
    } else if (Clock.SYSTEM.monotonicMs() >= result.expiresAtMs()) {
      result = search(kafka, metadata, reachable);
      cached = result;
    }
    if (result.gap() != null) {
      skipped.add(
          result.failed()
              ? new SkippedHealthCheck(
                  "Transactions", result.gap(), ClusterProblemKind.HANGING_TRANSACTIONS)
              : new SkippedHealthCheck(PARTLY, result.gap()));
    }
    Set<String> visibleTopics =
        metadata.topics().stream().map(t -> String.valueOf(t.name())).collect(Collectors.toSet());
    return result.found().stream()
        .filter(transaction -> visibleTopics.contains(transaction.partition().topic()))
        .toList();
  }

  private static Result search(
      KafkaClusterClient kafka, Metadata.Response metadata, List<Integer> brokers) {
    List<String> gaps = new ArrayList<>();
    List<HangingTransaction> found;
    try {
      found =
          new TransactionSearch(kafka, metadata, gaps::add, HangingTransactionFinder::fail)
                  .hanging(() -> Clock.SYSTEM.wallClockMs() - maxTimeoutMs(kafka, brokers.get(0)))
                  .stream()
                  .map(HangingTransaction::of)
                  .toList();
    } catch (OperationException e) {
      return new Result(
          List.of(), e.getMessage(), true, Clock.SYSTEM.monotonicMs() + SHORT_CACHE_MS);
    }
    return new Result(
        found,
        gaps.isEmpty() ? null : gaps.get(0),
        false,
        Clock.SYSTEM.monotonicMs() + (found.isEmpty() ? CACHE_MS : SHORT_CACHE_MS));
  }

  private static void fail(String brokerFailure) {
    throw OperationException.unavailable(brokerFailure);
  }

  private static long maxTimeoutMs(KafkaClusterClient kafka, int brokerId) {
    try {
      String key = "transaction.max.timeout.ms";
      return kafka
          .send(brokerId, ConfigCalls.describe(ConfigTarget.broker(brokerId), List.of(key)))
          .value(key)
          .map(value -> Long.parseLong(value.strip()))
          .orElse(DEFAULT_MAX_TIMEOUT_MS);
    } catch (OperationException notPermitted) {
      return DEFAULT_MAX_TIMEOUT_MS;
    }
  }
}
