package io.castellan.server.kafka.controller.core;

import static io.castellan.server.kafka.controller.core.KafkaClusterSimulationInvariants.check;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.InMemoryReplicaLog;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated idempotent producer for one partition, with acks=all and one record in flight. It
 * resends an unacknowledged record to any broker that claims to be the leader. Consecutive records
 * form a transaction, whose last record is its marker.
 */
final class SimulatedIdempotentProducer {
  private static final int TIMEOUT_MS = 60;

  /**
   * The upper bound of this producer's record values, which also serve as sequence numbers. Records
   * of non-idempotent producers have larger values.
   */
  private static final long MAX_SEQUENCE = 1_000_000;

  private static final int RECORDS_PER_TRANSACTION = 5;

  private final SimulationEventScheduler scheduler;
  private final TopicPartition partition;
  private final Object topicId;
  private final Map<Integer, SimulatedBroker> brokers;
  private long acknowledged;
  private int attempts;

  SimulatedIdempotentProducer(
      SimulationEventScheduler scheduler,
      TopicPartition partition,
      Object topicId,
      Map<Integer, SimulatedBroker> brokers) {
    this.scheduler = scheduler;
    this.partition = partition;
    this.topicId = topicId;
    this.brokers = brokers;
    send();
  }

  /** Returns the value of a record written by a non-idempotent producer. */
  static long unsequencedRecord(int broker, long count) {
    return MAX_SEQUENCE * broker + count;
  }

  static boolean isSequenced(long record) {
    return record < MAX_SEQUENCE;
  }

  static boolean isMarker(long record) {
    return isSequenced(record) && record % RECORDS_PER_TRANSACTION == 0;
  }

  /**
   * Returns the value of the marker that ends the given record's transaction. In the simulation,
   * each record and each transaction marker is just a number.
   */
  static long markerOf(long record) {
    return (record + RECORDS_PER_TRANSACTION - 1)
        / RECORDS_PER_TRANSACTION
        * RECORDS_PER_TRANSACTION;
  }

  static boolean isToBeAborted(long record) {
    return isSequenced(record) && markerOf(record) / RECORDS_PER_TRANSACTION % 3 == 1;
  }

  TopicPartition partition() {
    return partition;
  }

  private void send() {
    if (scheduler.producersStopped) {
      return;
    }
    int attempt = ++attempts;
    for (SimulatedBroker broker : brokers.values()) {
      SimulatedPartitionReplica replica = broker.replicas().get(partition);
      if (replica != null && replica.leader == broker.id && replica.topicId.equals(topicId)) {
        scheduler.schedule(1, 10, () -> deliver(broker, replica, attempt));
        break;
      }
    }
    scheduler.schedule(
        TIMEOUT_MS,
        TIMEOUT_MS,
        () -> {
          if (attempt == attempts) {
            send();
          }
        });
  }

  private void deliver(SimulatedBroker broker, SimulatedPartitionReplica replica, int attempt) {
    long offset = broker.produce(partition, replica, acknowledged + 1);
    if (offset >= 0) {
      awaitAck(broker, replica, replica.leaderEpoch, offset, attempt);
    }
  }

  /** Acknowledges the record once the high watermark has passed it. */
  private void awaitAck(
      SimulatedBroker broker,
      SimulatedPartitionReplica replica,
      int leaderEpoch,
      long offset,
      int attempt) {
    if (attempt != attempts || !broker.up || replica.leaderEpoch != leaderEpoch) {
      return;
    }
    if (replica.log.highWatermark() <= offset) {
      scheduler.schedule(5, 5, () -> awaitAck(broker, replica, leaderEpoch, offset, attempt));
    } else if (!scheduler.chance(10)) {
      scheduler.schedule(
          1,
          5,
          () -> {
            if (attempt == attempts) {
              acknowledged++;
              send();
            }
          });
    }
  }

  /**
   * Checks that each record is in the log once and in order, and that no acknowledged record is
   * missing.
   */
  void verify(@Nullable SimulatedPartitionReplica leader) {
    if (leader == null || !leader.topicId.equals(topicId)) {
      return; // The topic was deleted, so there is nothing to verify.
    }
    List<Long> written =
        leader.log.entries().stream()
            .map(InMemoryReplicaLog.Entry::value)
            .filter(SimulatedIdempotentProducer::isSequenced)
            .toList();
    for (int i = 0; i < written.size(); i++) {
      check(
          written.get(i) == i + 1,
          partition + " has duplicate, missing or reordered records: " + written);
    }
    check(
        written.size() >= acknowledged,
        partition
            + " lost acknowledged records, keeping only "
            + written.size()
            + " of "
            + acknowledged);
  }
}
