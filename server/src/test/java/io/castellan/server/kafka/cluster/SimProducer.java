package io.castellan.server.kafka.cluster;

import static io.castellan.server.kafka.cluster.SimInvariants.check;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.ModelLog;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated idempotent producer for one partition, with acks=all and one record in flight. It
 * resends an unacknowledged record to any broker that claims to be the leader. Consecutive records
 * form a transaction, whose last record is its marker.
 */
final class SimProducer {
  private static final int TIMEOUT_MS = 60;

  /** Records of other producers have larger values. */
  private static final long MOST = 1_000_000;

  private static final int TRANSACTION = 5;

  private final SimWorld world;
  private final TopicPartition partition;
  private final Object topicId;
  private final Map<Integer, SimBroker> brokers;
  private long acknowledged;
  private int attempts;

  SimProducer(
      SimWorld world, TopicPartition partition, Object topicId, Map<Integer, SimBroker> brokers) {
    this.world = world;
    this.partition = partition;
    this.topicId = topicId;
    this.brokers = brokers;
    send();
  }

  /** Returns a record value for a producer that is not idempotent. */
  static long withoutNumber(int broker, long count) {
    return MOST * broker + count;
  }

  static boolean isNumbered(long record) {
    return record < MOST;
  }

  static boolean isMarker(long record) {
    return isNumbered(record) && record % TRANSACTION == 0;
  }

  /** Returns the marker that ends a record's transaction. */
  static long markerOf(long record) {
    return (record + TRANSACTION - 1) / TRANSACTION * TRANSACTION;
  }

  static boolean isToBeAborted(long record) {
    return isNumbered(record) && markerOf(record) / TRANSACTION % 3 == 1;
  }

  TopicPartition partition() {
    return partition;
  }

  private void send() {
    if (world.quiet) {
      return;
    }
    int attempt = ++attempts;
    for (SimBroker broker : brokers.values()) {
      SimReplica replica = broker.replicas().get(partition);
      if (replica != null && replica.leader == broker.id && replica.topicId.equals(topicId)) {
        world.later(1, 10, () -> arrive(broker, replica, attempt));
        break;
      }
    }
    world.later(
        TIMEOUT_MS,
        TIMEOUT_MS,
        () -> {
          if (attempt == attempts) {
            send();
          }
        });
  }

  private void arrive(SimBroker broker, SimReplica replica, int attempt) {
    long offset = broker.produce(partition, replica, acknowledged + 1);
    if (offset >= 0) {
      await(broker, replica, replica.leaderEpoch, offset, attempt);
    }
  }

  /** Acknowledges the record once the high watermark has passed it. */
  private void await(
      SimBroker broker, SimReplica replica, int leaderEpoch, long offset, int attempt) {
    if (attempt != attempts || !broker.up || replica.leaderEpoch != leaderEpoch) {
      return;
    }
    if (replica.log.highWatermark() <= offset) {
      world.later(5, 5, () -> await(broker, replica, leaderEpoch, offset, attempt));
    } else if (!world.chance(10)) {
      world.later(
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
  void verify(@Nullable SimReplica leader) {
    if (leader == null || !leader.topicId.equals(topicId)) {
      return; // The topic was deleted.
    }
    List<Long> mine =
        leader.log.entries().stream()
            .map(ModelLog.Entry::value)
            .filter(SimProducer::isNumbered)
            .toList();
    for (int i = 0; i < mine.size(); i++) {
      check(
          mine.get(i) == i + 1,
          partition + " has duplicate, missing or reordered records: " + mine);
    }
    check(
        mine.size() >= acknowledged,
        partition
            + " lost acknowledged records, keeping only "
            + mine.size()
            + " of "
            + acknowledged);
  }
}
