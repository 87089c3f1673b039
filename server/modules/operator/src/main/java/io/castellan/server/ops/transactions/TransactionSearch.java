package io.castellan.server.ops.transactions;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TransactionState;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.TransactionCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.Visibility;
import io.castellan.server.ops.transactions.OpenTransaction.Records;
import io.castellan.server.ops.transactions.OpenTransaction.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One search for open transactions. A transaction hangs if a partition has it open both before and
 * after every coordinator has said that it is not in progress there.
 */
public final class TransactionSearch {
  private static final int MAX_PARTITIONS = 500;
  private static final int MAX_TRANSACTIONS = 1_000;

  private final KafkaClusterClient kafka;
  private final Metadata.Response metadata;
  private final Consumer<String> onGap;
  private final Consumer<String> onFailure;
  private final Map<PartitionId, Long> highWatermarks = new HashMap<>();

  /** Whether every coordinator has responded, so that what none lists is not in progress. */
  private boolean heardAll = true;

  private record Part(long producerId, PartitionId partition) {}

  private record Listed(int coordinator, TransactionState state) {}

  /**
   * Prepares a search in the topics of {@code metadata}.
   *
   * @param onGap receives what a limit or a missing permission leaves out
   * @param onFailure receives what a broker's failure leaves out, and may throw to end the search
   */
  public TransactionSearch(
      KafkaClusterClient kafka,
      Metadata.Response metadata,
      Consumer<String> onGap,
      Consumer<String> onFailure) {
    this.kafka = kafka;
    this.metadata = metadata;
    this.onGap = onGap;
    this.onFailure = onFailure;
  }

  /** Returns all open transactions: first those that hang, and otherwise the oldest. */
  public List<OpenTransaction> all() {
    kafka.require(ApiKey.LIST_TRANSACTIONS, "3.0", "Listing or aborting transactions");
    PartitionLeaders leaders = kafka.leaders(metadata.topics());
    leaders.partitions().stream()
        .filter(id -> !leaders.get(id).exists())
        .sorted()
        .findFirst()
        .ifPresent(id ->
            onFailure.accept(
                "Partitions without a leader, such as " + id + ", were not searched."));
    Map<Integer, List<PartitionId>> blocked = blockedPartitions();
    return classify(blocked, written(blocked), true).stream()
        .filter(open -> leaders.partitions().contains(open.partition()))
        .sorted(
            Comparator.comparing(OpenTransaction::status)
                .thenComparingLong(OpenTransaction::sinceMs)
                .thenComparingLong(OpenTransaction::producerId)
                .thenComparing(OpenTransaction::partition))
        .toList();
  }

  /**
   * Returns the hanging transactions whose last write was before a time. Where transactions are
   * only short, this asks no coordinator.
   */
  public List<OpenTransaction> hanging(LongSupplier idleSinceMs) {
    Map<Integer, List<PartitionId>> blocked = blockedPartitions();
    if (blocked.isEmpty()) {
      return List.of();
    }
    long limitMs = idleSinceMs.getAsLong();
    Map<Part, Records> idle = written(blocked);
    idle.values().removeIf(records -> records.lastTimestamp() >= limitMs);
    return idle.isEmpty()
        ? List.of()
        : classify(blocked, idle, false).stream()
            .filter(open -> open.status() == Status.HANGING)
            .sorted(Comparator.comparing(OpenTransaction::partition))
            .toList();
  }

  /**
   * Compares the partitions' transactions with the coordinators'.
   *
   * @param withOthers whether to add those in progress that are not among {@code before}
   */
  private List<OpenTransaction> classify(
      Map<Integer, List<PartitionId>> blocked, Map<Part, Records> before, boolean withOthers) {
    List<Long> producers =
        before.keySet().stream().map(Part::producerId).distinct().limit(MAX_TRANSACTIONS).toList();
    if (producers.size() == MAX_TRANSACTIONS) {
      onGap.accept("Only the records of " + MAX_TRANSACTIONS + " producers are checked.");
    }
    Map<Integer, Integer> coordinators = coordinators();
    Map<Long, Listed> listed = new HashMap<>();
    for (Metadata.Response.Broker broker : metadata.brokers()) {
      if (withOthers) {
        list(broker.nodeId(), TransactionCalls.listOpen(), listed);
      }
      if (!producers.isEmpty()) {
        list(broker.nodeId(), TransactionCalls.list(producers), listed);
      }
    }
    if (!Objects.equals(coordinators, coordinators())) {
      fail("A transaction coordinator has just moved.");
    }
    // A transaction that has ended meanwhile is unknown to its coordinator too.
    Map<Part, Records> lasting = written(blocked);
    lasting
        .entrySet()
        .removeIf(now -> {
          Records earlier = before.get(now.getKey());
          return earlier == null
              || earlier.startOffset() != now.getValue().startOffset()
              || !producers.contains(now.getKey().producerId);
        });

    List<OpenTransaction> found = new ArrayList<>();
    listed.values().forEach(each -> addInProgress(each, lasting, found));
    // Brokers omit the transactional ids that the user may not describe.
    boolean seesAll =
        lasting.keySet().stream().allMatch(part -> listed.containsKey(part.producerId))
            || (coordinators != null && Visibility.seesAllTransactions(kafka));
    if (!seesAll) {
      onGap.accept(
          "Finding hanging transactions needs Describe on the cluster, on __transaction_state and on all transactional ids.");
    }
    lasting.forEach((part, records) -> {
      Listed known = listed.get(part.producerId);
      found.add(
          new OpenTransaction(
              heardAll && (known != null || seesAll) ? Status.HANGING : Status.UNKNOWN,
              known == null ? null : known.state.transactionalId(),
              part.producerId,
              part.partition,
              null,
              records));
    });
    return found;
  }

  /**
   * Adds a row for each partition that a coordinator lists, and takes its records out of the map.
   */
  private static void addInProgress(
      Listed listed, Map<Part, Records> written, List<OpenTransaction> to) {
    TransactionState state = listed.state;
    var coordinator =
        new OpenTransaction.Coordinator(
            listed.coordinator,
            state.producerEpoch(),
            state.transactionStartTimeMs(),
            state.transactionTimeoutMs());
    for (var topic : state.topics()) {
      for (int index : topic.partitions()) {
        var partition = new PartitionId(topic.topic(), index);
        to.add(
            new OpenTransaction(
                state.transactionState().equals(TransactionCalls.ONGOING)
                    ? Status.IN_PROGRESS
                    : Status.ENDING,
                state.transactionalId(),
                state.producerId(),
                partition,
                coordinator,
                written.remove(new Part(state.producerId(), partition))));
      }
    }
  }

  /**
   * Returns, by leader, the partitions whose last stable offset is below the high watermark. This
   * avoids listing the producers of every partition, which can be very many.
   */
  private Map<Integer, List<PartitionId>> blockedPartitions() {
    PartitionLeaders leaders = kafka.leaders(metadata.topics());
    // Fetch the high watermarks before the last stable offsets, so that records produced in between
    // do not look like an open transaction.
    highWatermarks.putAll(leaders.offsets(TopicCalls.LATEST, onFailure));
    Map<PartitionId, Long> unstable = new HashMap<>();
    leaders
        .stableOffsets(onFailure)
        .forEach((id, stable) -> unstable.put(id, highWatermarks.getOrDefault(id, 0L) - stable));
    unstable.values().removeIf(records -> records <= 0);
    if (unstable.size() > MAX_PARTITIONS) {
      onGap.accept(
          "Only the " + MAX_PARTITIONS + " partitions with the most unstable records are checked.");
    }
    return leaders.byLeader(
        unstable.entrySet().stream()
            .sorted(Map.Entry.<PartitionId, Long>comparingByValue().reversed())
            .limit(MAX_PARTITIONS)
            .map(Map.Entry::getKey)
            .toList());
  }

  /** Returns the transactions that are open in some partitions. */
  private Map<Part, Records> written(Map<Integer, List<PartitionId>> partitionsByLeader) {
    Map<Integer, KafkaCall<?, DescribeProducers.Response>> calls = new HashMap<>();
    partitionsByLeader.forEach((leader, ids) -> calls.put(leader, TransactionCalls.producers(ids)));
    Map<Part, Records> open = new HashMap<>();
    for (DescribeProducers.Response response : kafka.sendToEach(calls, onFailure).values()) {
      for (var topic : response.topics()) {
        for (var partition : topic.partitions()) {
          PartitionId id = new PartitionId(topic.name(), partition.partitionIndex());
          if (partition.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code()) {
            onGap.accept(
                "Topic "
                    + id.topic()
                    + " has an open transaction. Its details need Read on the topic.");
          } else if (partition.errorCode() != ErrorCode.NONE.code()) {
            onGap.accept(
                ClusterException.describe(
                    partition.errorCode(), null, "list the producers of " + id));
          }
          for (var producer : partition.activeProducers()) {
            long start = producer.currentTxnStartOffset();
            if (start >= 0) {
              open.put(
                  new Part(producer.producerId(), id),
                  new Records(
                      start,
                      Math.max(0, highWatermarks.getOrDefault(id, 0L) - start),
                      producer.lastTimestamp(),
                      producer.producerEpoch(),
                      producer.coordinatorEpoch()));
            }
          }
        }
      }
    }
    return open;
  }

  /**
   * Returns the leaders of the transaction log, or null if the user may not describe it. No broker
   * lists the transactions of a partition without one.
   */
  private @Nullable Map<Integer, Integer> coordinators() {
    Metadata.Response.Topic log = kafka.metadata(List.of("__transaction_state")).topics().get(0);
    if (log.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code()) {
      return null;
    } else if (log.errorCode() != ErrorCode.NONE.code()
        && log.errorCode() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      fail(ClusterException.describe(log.errorCode(), null, "describe topic __transaction_state"));
    }
    Map<Integer, Integer> leaders = new HashMap<>();
    log.partitions().forEach(each -> leaders.put(each.partitionIndex(), each.leaderId()));
    if (!metadata.brokers().stream()
        .map(Metadata.Response.Broker::nodeId)
        .toList()
        .containsAll(leaders.values())) {
      fail("A transaction coordinator is offline.");
    }
    return leaders;
  }

  /** Adds what one coordinator knows of the transactional ids that a call lists, by producer id. */
  private void list(
      int broker, KafkaCall<?, ListTransactions.Response> call, Map<Long, Listed> to) {
    try {
      ListTransactions.Response listed = kafka.send(broker, call);
      ClusterException.check(listed.errorCode(), null, "list the transactions of broker " + broker);
      List<String> ids =
          listed.transactionStates().stream()
              .map(ListTransactions.Response.TransactionState::transactionalId)
              .toList();
      for (List<String> batch : RequestBatches.of(ids, MAX_TRANSACTIONS)) {
        for (TransactionState state : kafka.send(broker, TransactionCalls.describe(batch))) {
          if (state.errorCode() != ErrorCode.TRANSACTIONAL_ID_NOT_FOUND.code()) {
            ClusterException.check(state.errorCode(), null, "describe a transaction");
            to.put(state.producerId(), new Listed(broker, state));
          }
        }
      }
    } catch (OperationException e) {
      fail(e.getMessage());
    }
  }

  private void fail(String reason) {
    heardAll = false;
    onFailure.accept(reason);
  }
}
