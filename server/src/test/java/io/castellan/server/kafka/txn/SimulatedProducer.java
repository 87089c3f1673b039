package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.TopicPartition;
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
final class SimulatedProducer {
  private enum Phase {
    NEW,
    READY,
    ADDING,
    WRITING,
    ENDING,
    FENCED
  }

  /** The outcome of a transaction as known to its producer. */
  enum Fate {
    COMMITTED,
    ABORTED,
    UNKNOWN
  }

  private final TxnWorld world;
  private final String id;
  private final String name;
  private final boolean second;
  private Phase phase = Phase.NEW;
  private boolean waiting;
  private int requests;
  private TxnProducer self;
  private int count;
  private boolean committing;

  /** The number of chosen partitions already added to the transaction, with transaction V2. */
  private int added;

  private String value = "";
  private List<TopicPartition> chosen = List.of();

  /** The partitions to which each value was written. */
  final Map<String, List<TopicPartition>> written = new HashMap<>();

  /** The outcome of each value's transaction. */
  final Map<String, Fate> fates = new HashMap<>();

  SimulatedProducer(TxnWorld world, String id, String name, boolean second) {
    this.second = second;
    this.world = world;
    this.id = id;
    this.name = name;
    this.self = new TxnProducer(id, -1, (short) -1);
  }

  boolean isOver() {
    return phase == Phase.FENCED;
  }

  /** Returns whether the producer considers no transaction open. */
  boolean isBetweenTransactions() {
    return phase == Phase.READY || phase == Phase.FENCED;
  }

  /** Takes the next step, or occasionally times out and retries the last request. */
  void step() {
    if (waiting && world.random.nextInt(20) > 0) {
      return;
    }
    switch (phase) {
      case NEW -> init(-1);
      case READY -> begin();
      case ADDING ->
          ask(
              answer ->
                  send(
                      (s, now, out) ->
                          s.addPartitions(self, world.known(chosen), false, answer, now, out)),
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

  private void init(long spare) {
    InitRequest asked = new InitRequest(id, 3_000, -1, (short) -1, spare);
    Consumer<EpochGrant> answer =
        once(
            granted -> {
              if (granted.wantsId()) {
                init(world.newProducerId());
              } else if (granted.error() == ErrorCode.NONE) {
                take(granted);
                phase = Phase.READY;
              }
            });
    send((shard, now, out) -> shard.init(asked, answer, now, out));
  }

  private void take(EpochGrant granted) {
    self = new TxnProducer(id, granted.producerId(), granted.epoch());
    world.claim(name, self);
  }

  private void begin() {
    if (world.calm) {
      return;
    }
    value = name + "-" + count++;
    chosen = world.partitions.keySet().stream().filter(p -> world.random.nextInt(3) > 0).toList();
    if (chosen.isEmpty()) {
      return;
    }
    written.put(value, new ArrayList<>());
    fates.put(value, Fate.UNKNOWN);
    added = 0;
    phase = second ? Phase.WRITING : Phase.ADDING;
    if (second && world.random.nextInt(10) == 0) {
      committing = false; // abort before any partition is added
      phase = Phase.ENDING;
    }
  }

  private void write() {
    List<TopicPartition> done = Objects.requireNonNull(written.get(value));
    if (done.size() < chosen.size()) {
      TopicPartition next = chosen.get(done.size());
      if (second && added == done.size()) {
        TxnProducer asking = self;
        ask(
            answer ->
                send(
                    (s, now, out) ->
                        s.addPartitions(asking, List.of(next), true, answer, now, out)),
            () -> added++);
      } else if (world.partition(next).write(self.producerId(), self.epoch(), value)) {
        done.add(next);
      } else {
        phase = Phase.FENCED;
      }
      return;
    }
    committing = world.random.nextInt(3) > 0;
    phase = Phase.ENDING;
  }

  private void end(long spare) {
    EndRequest asked = new EndRequest(self, committing, second, spare);
    Consumer<EpochGrant> answer =
        once(
            granted -> {
              if (granted.wantsId()) {
                end(world.newProducerId());
              } else if (isDone(granted.error())) {
                fates.put(value, committing ? Fate.COMMITTED : Fate.ABORTED);
                take(granted);
                phase = Phase.READY;
              }
            });
    send((shard, now, out) -> shard.end(asked, answer, now, out));
  }

  private void ask(Consumer<Consumer<ErrorCode>> request, Runnable done) {
    request.accept(
        once(
            error -> {
              if (isDone(error)) {
                done.run();
              }
            }));
  }

  /** Wraps a callback so that it ignores responses to superseded requests. */
  private <T> Consumer<T> once(Consumer<T> answer) {
    int number = ++requests;
    waiting = true;
    return told -> {
      if (number == requests && waiting) {
        waiting = false;
        answer.accept(told);
      }
    };
  }

  /** Sends a request. With transaction V2 it may be delayed until long after its retry. */
  private void send(TxnWorld.Request request) {
    if (second) {
      world.askLate(request);
    } else {
      world.ask(request);
    }
  }

  /**
   * Returns whether a request succeeded. Otherwise it is retried, unless the producer is fenced.
   */
  private boolean isDone(ErrorCode error) {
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
