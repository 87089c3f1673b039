package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A simulated transactional producer. It initializes, adds partitions, writes, ends transactions,
 * and retries requests that get no response. Another producer may fence it at any time.
 *
 * <p>With transaction V2, partitions are added as it writes to them, and it continues with the
 * epoch returned by EndTxn (KIP-890).
 */
final class SimulatedTxnProducer {
  private enum Phase {
    NEW,
    READY,
    ADDING,
    WRITING,
    ENDING,
    FENCED
  }

  /** The outcome of a transaction as known to its producer. */
  enum Outcome {
    COMMITTED,
    ABORTED,
    UNKNOWN
  }

  private final TxnCoordinatorSimulator simulator;
  private final String id;
  private final String name;
  private final boolean usesV2;
  private Phase phase = Phase.NEW;
  private boolean waiting;
  private int requestNumber;
  private TxnProducer producer;
  private int count;
  private boolean committing;

  /**
   * How many of the current transaction's partitions the coordinator has added so far. Used only
   * with transaction V2.
   */
  private int added;

  private String value = "";
  private List<TopicPartition> chosen = List.of();

  /** Maps each record value to the partitions to which it was written. */
  final Map<String, List<TopicPartition>> written = new HashMap<>();

  /** Maps each record value to the outcome of the transaction that wrote it. */
  final Map<String, Outcome> outcomes = new HashMap<>();

  SimulatedTxnProducer(TxnCoordinatorSimulator simulator, String id, String name, boolean usesV2) {
    this.usesV2 = usesV2;
    this.simulator = simulator;
    this.id = id;
    this.name = name;
    this.producer = new TxnProducer(id, -1, (short) -1);
  }

  boolean isFenced() {
    return phase == Phase.FENCED;
  }

  /** Returns whether this simulated producer believes that it has no open transaction. */
  boolean isBetweenTransactions() {
    return phase == Phase.READY || phase == Phase.FENCED;
  }

  /**
   * Advances the simulated producer by one action. While it awaits a response it usually does
   * nothing, but occasionally times out and retries the request.
   */
  void step() {
    if (waiting && simulator.random.nextInt(20) > 0) {
      return;
    }
    switch (phase) {
      case NEW -> init(-1);
      case READY -> begin();
      case ADDING ->
          sendUntilSuccessful(
              callback ->
                  send((s, now, out) ->
                      s.addPartitions(
                          producer, simulator.partitionsToAdd(chosen), false, callback, now, out)),
              () -> phase = Phase.WRITING);
      case WRITING -> write();
      case ENDING -> end(RecordBatch.NO_PRODUCER_ID);
      case FENCED -> {}
    }
  }

  @Override
  public String toString() {
    return name + " " + phase + (waiting ? " (awaiting response)" : "");
  }

  private void init(long spareProducerId) {
    InitProducerIdParams request =
        new InitProducerIdParams(id, 3_000, -1, (short) -1, spareProducerId);
    Consumer<ProducerIdAndEpochResult> callback =
        ignoreSuperseded(result -> {
          if (result.needsProducerId()) {
            init(simulator.newProducerId());
          } else if (result.error() == ErrorCode.NONE) {
            adoptEpoch(result);
            phase = Phase.READY;
          }
        });
    send((shard, now, out) -> shard.initProducerId(request, callback, now, out));
  }

  private void adoptEpoch(ProducerIdAndEpochResult result) {
    producer = new TxnProducer(id, result.producerId(), result.epoch());
    simulator.checkUniqueEpoch(name, producer);
  }

  private void begin() {
    if (simulator.faultsDisabled) {
      return;
    }
    value = name + "-" + count++;
    chosen =
        simulator.partitions.keySet().stream()
            .filter(p -> simulator.random.nextInt(3) > 0)
            .toList();
    if (chosen.isEmpty()) {
      return;
    }
    written.put(value, new ArrayList<>());
    outcomes.put(value, Outcome.UNKNOWN);
    added = 0;
    phase = usesV2 ? Phase.WRITING : Phase.ADDING;
    if (usesV2 && simulator.random.nextInt(10) == 0) {
      // Occasionally abort the transaction before any partition has been added to it.
      committing = false;
      phase = Phase.ENDING;
    }
  }

  private void write() {
    List<TopicPartition> writtenPartitions = Objects.requireNonNull(written.get(value));
    if (writtenPartitions.size() < chosen.size()) {
      TopicPartition next = chosen.get(writtenPartitions.size());
      if (usesV2 && added == writtenPartitions.size()) {
        TxnProducer identity = producer;
        sendUntilSuccessful(
            callback ->
                send((s, now, out) ->
                    s.addPartitions(identity, List.of(next), true, callback, now, out)),
            () -> added++);
      } else if (simulator.partition(next).write(producer.producerId(), producer.epoch(), value)) {
        writtenPartitions.add(next);
      } else {
        phase = Phase.FENCED;
      }
      return;
    }
    committing = simulator.random.nextInt(3) > 0;
    phase = Phase.ENDING;
  }

  private void end(long spareProducerId) {
    EndTxnParams request = new EndTxnParams(producer, committing, usesV2, spareProducerId);
    Consumer<ProducerIdAndEpochResult> callback =
        ignoreSuperseded(result -> {
          if (result.needsProducerId()) {
            end(simulator.newProducerId());
          } else if (handleResult(result.error())) {
            outcomes.put(value, committing ? Outcome.COMMITTED : Outcome.ABORTED);
            adoptEpoch(result);
            phase = Phase.READY;
          }
        });
    send((shard, now, out) -> shard.endTransaction(request, callback, now, out));
  }

  private void sendUntilSuccessful(Consumer<Consumer<ErrorCode>> request, Runnable done) {
    request.accept(
        ignoreSuperseded(error -> {
          if (handleResult(error)) {
            done.run();
          }
        }));
  }

  /**
   * Wraps a request's callback so that the response is ignored if this producer has sent a newer
   * request in the meantime.
   */
  private <T> Consumer<T> ignoreSuperseded(Consumer<T> callback) {
    int number = ++requestNumber;
    waiting = true;
    return response -> {
      if (number == requestNumber && waiting) {
        waiting = false;
        callback.accept(response);
      }
    };
  }

  /**
   * Sends a request to the coordinator. With transaction V2, the simulator may delay the request so
   * that it arrives long after the producer has retried it.
   */
  private void send(TxnCoordinatorSimulator.ShardAction request) {
    if (usesV2) {
      simulator.submitUnreliably(request);
    } else {
      simulator.submit(request);
    }
  }

  /**
   * Returns whether a request succeeded. A failed request is retried later, unless the error means
   * that the producer is fenced.
   */
  private boolean handleResult(ErrorCode error) {
    switch (error) {
      case NONE -> {
        return true;
      }
      case PRODUCER_FENCED, INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE -> phase = Phase.FENCED;
      case CONCURRENT_TRANSACTIONS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR -> {}
      default -> throw new AssertionError(name + " received unexpected error " + error);
    }
    return false;
  }
}
