package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.TransactionCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds hanging transactions as {@code kafka-transactions.sh find-hanging} does (KIP-664): a
 * transaction hangs if its last write to a partition is older than the maximum transaction timeout,
 * and its coordinator does not list that partition. Results are cached. Thread-safe.
 */
final class HangingTransactionFinder {
  static final String PARTLY = "Some transactions";

  private static final long CACHE_MS = 60_000;

  /**
   * The cache lifetime after a search that failed or found a hanging transaction. It is short, so
   * that the page soon reflects an operator's fix.
   */
  private static final long SHORT_CACHE_MS = 10_000;

  /**
   * The default of {@code transaction.max.timeout.ms}, which {@code kafka-transactions.sh
   * find-hanging} also assumes.
   */
  private static final long DEFAULT_MAX_TIMEOUT_MS = 900_000;

  private static final int MAX_PARTITIONS = 500;
  private static final int MAX_CANDIDATES = 1_000;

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
    List<HangingTransaction> found = new ArrayList<>();
    try {
      Map<Integer, List<PartitionId>> open = withOpenTransactions(kafka, metadata, gaps::add);
      if (!open.isEmpty()) {
        long idleSinceMs = Clock.SYSTEM.wallClockMs() - maxTimeoutMs(kafka, brokers.get(0));
        List<HangingTransaction> idle = idleTransactions(kafka, open, idleSinceMs, gaps::add);
        if (!idle.isEmpty()) {
          Map<Integer, Integer> coordinators = coordinators(kafka, brokers);
          found.addAll(unknownToCoordinators(kafka, brokers, idle, gaps::add));
          if (!coordinators.equals(coordinators(kafka, brokers))) {
            fail("A transaction coordinator has just moved.");
          }
          // A transaction that has ended meanwhile is unknown to its coordinator too.
          found.retainAll(idleTransactions(kafka, open, idleSinceMs, gaps::add));
        }
      }
    } catch (OperationException e) {
      return new Result(
          List.of(), e.getMessage(), true, Clock.SYSTEM.monotonicMs() + SHORT_CACHE_MS);
    }
    found.sort(Comparator.comparing(HangingTransaction::partition));
    return new Result(
        found,
        gaps.isEmpty() ? null : gaps.get(0),
        false,
        Clock.SYSTEM.monotonicMs() + (found.isEmpty() ? CACHE_MS : SHORT_CACHE_MS));
  }

  /**
   * Returns, by leader, the partitions whose last stable offset is below the high watermark. This
   * avoids listing the producers of every partition, which can be very many.
   */
  private static Map<Integer, List<PartitionId>> withOpenTransactions(
      KafkaClusterClient kafka, Metadata.Response metadata, Consumer<String> onGap) {
    PartitionLeaders leaders = kafka.leaders(metadata.topics());
    // Fetch the high watermarks before the last stable offsets, so that records produced in between
    // do not look like an open transaction.
    Map<PartitionId, Long> highWatermarks =
        leaders.offsets(TopicCalls.LATEST, HangingTransactionFinder::fail);
    Map<PartitionId, Long> lastStable = leaders.stableOffsets(HangingTransactionFinder::fail);
    record Blocked(PartitionId id, int leader, long records) {}
    List<Blocked> blocked = new ArrayList<>();
    for (Metadata.Response.Topic topic : metadata.topics()) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        PartitionId id = new PartitionId(String.valueOf(topic.name()), partition.partitionIndex());
        long highWatermark = highWatermarks.getOrDefault(id, 0L);
        long records = highWatermark - lastStable.getOrDefault(id, highWatermark);
        if (records > 0) {
          blocked.add(new Blocked(id, partition.leaderId(), records));
        }
      }
    }
    if (blocked.size() > MAX_PARTITIONS) {
      onGap.accept(
          "Only the " + MAX_PARTITIONS + " partitions with the most unstable records are checked.");
    }
    return blocked.stream()
        .sorted(Comparator.comparingLong(Blocked::records).reversed())
        .limit(MAX_PARTITIONS)
        .collect(
            Collectors.groupingBy(
                Blocked::leader, Collectors.mapping(Blocked::id, Collectors.toList())));
  }

  /**
   * Returns the leaders of the transaction log. No broker lists the transactions of a partition
   * without one.
   */
  private static Map<Integer, Integer> coordinators(
      KafkaClusterClient kafka, List<Integer> brokers) {
    Metadata.Response.Topic log = kafka.metadata(List.of("__transaction_state")).topics().get(0);
    if (log.errorCode() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      ClusterException.check(log.errorCode(), null, "describe topic __transaction_state");
    }
    Map<Integer, Integer> leaders = new HashMap<>();
    log.partitions().forEach(each -> leaders.put(each.partitionIndex(), each.leaderId()));
    if (!brokers.containsAll(leaders.values())) {
      fail("A transaction coordinator is offline.");
    }
    return leaders;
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

  /** Returns the open transactions whose last write was before the given time. */
  private static List<HangingTransaction> idleTransactions(
      KafkaClusterClient kafka,
      Map<Integer, List<PartitionId>> partitionsByLeader,
      long idleSinceMs,
      Consumer<String> onGap) {
    Map<Integer, KafkaCall<?, DescribeProducers.Response>> calls = new HashMap<>();
    partitionsByLeader.forEach((leader, ids) -> calls.put(leader, TransactionCalls.producers(ids)));
    List<HangingTransaction> idle = new ArrayList<>();
    for (DescribeProducers.Response response :
        kafka.sendToEach(calls, HangingTransactionFinder::fail).values()) {
      for (DescribeProducers.Response.TopicResponse topic : response.topics()) {
        for (DescribeProducers.Response.PartitionResponse partition : topic.partitions()) {
          PartitionId id = new PartitionId(topic.name(), partition.partitionIndex());
          if (partition.errorCode() != 0) {
            onGap.accept(
                ClusterException.describe(
                    partition.errorCode(), null, "list the producers of " + id));
          }
          for (DescribeProducers.Response.ProducerState producer : partition.activeProducers()) {
            if (producer.currentTxnStartOffset() >= 0
                && producer.lastTimestamp() < idleSinceMs
                && idle.size() < MAX_CANDIDATES) {
              idle.add(
                  new HangingTransaction(
                      id, producer.producerId(), producer.currentTxnStartOffset()));
            }
          }
        }
      }
    }
    return idle;
  }

  /**
   * Returns those of the suspected hanging transactions that no transaction coordinator knows
   * about.
   *
   * @throws OperationException if a coordinator does not respond, because the result would then be
   *     unreliable
   */
  private static List<HangingTransaction> unknownToCoordinators(
      KafkaClusterClient kafka,
      List<Integer> brokers,
      List<HangingTransaction> candidates,
      Consumer<String> onGap) {
    List<Long> producerIds =
        candidates.stream().map(HangingTransaction::producerId).distinct().toList();

    record Enlisted(long producerId, PartitionId partition) {}
    Set<Enlisted> enlisted = new HashSet<>();
    Set<Long> unlisted = new HashSet<>(producerIds);
    for (int broker : brokers) {
      ListTransactions.Response listed = kafka.send(broker, TransactionCalls.list(producerIds));
      ClusterException.check(listed.errorCode(), null, "list the transactions of broker " + broker);
      listed.transactionStates().forEach(state -> unlisted.remove(state.producerId()));
      for (DescribeTransactions.Response.TransactionState state : describe(kafka, broker, listed)) {
        if (state.errorCode() != ErrorCode.TRANSACTIONAL_ID_NOT_FOUND.code()) {
          ClusterException.check(state.errorCode(), null, "describe a transaction");
        }
        for (DescribeTransactions.Response.TopicData topic : state.topics()) {
          for (int index : topic.partitions()) {
            enlisted.add(new Enlisted(state.producerId(), new PartitionId(topic.topic(), index)));
          }
        }
      }
    }
    Set<Long> hidden =
        unlisted.isEmpty() || Visibility.seesAllTransactions(kafka) ? Set.of() : unlisted;
    if (!hidden.isEmpty()) {
      onGap.accept("This needs Describe on the cluster and on all transactional ids.");
    }
    return candidates.stream()
        .filter(open -> !hidden.contains(open.producerId()))
        .filter(open -> !enlisted.contains(new Enlisted(open.producerId(), open.partition())))
        .toList();
  }

  private static List<DescribeTransactions.Response.TransactionState> describe(
      KafkaClusterClient kafka, int coordinator, ListTransactions.Response listed) {
    List<String> ids =
        listed.transactionStates().stream()
            .map(ListTransactions.Response.TransactionState::transactionalId)
            .toList();
    return ids.isEmpty() ? List.of() : kafka.send(coordinator, TransactionCalls.describe(ids));
  }
}
