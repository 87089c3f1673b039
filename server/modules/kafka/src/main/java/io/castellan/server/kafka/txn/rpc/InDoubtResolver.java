package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.coordinator.CoordinatorLoader;
import io.castellan.server.kafka.coordinator.ReplayListener;
import io.castellan.server.kafka.log.TxnMarkerSearch;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.InDoubtTransaction;
import io.castellan.server.kafka.txn.core.TransactionMetadata;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnOutcomeFinder;
import io.castellan.server.lane.Lane;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the markers that a partition lost with the end of its log. A coordinator sends a marker
 * only until it is acknowledged, so the outcome is looked up in the coordinator's log. A partition
 * does not know its producers' transactional ids, so those logs are read until each producer is
 * found. Owned by a lane that may block.
 */
public final class InDoubtResolver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(InDoubtResolver.class);

  private static final RetryBackoff BACKOFF = new RetryBackoff(20, 5_000);

  /** About five seconds of them, which is longer than a leader election. */
  private static final int FAILURES_TO_WARN = 8;

  /** How far the clocks of two brokers are assumed to differ. */
  private static final int CLOCK_SKEW_MS = 100;

  /** How far back to search a log that shows no sign of loss, so that a restart stays quick. */
  private static final int MAX_SEARCH_OFFSETS = 100_000;

  /** A producer without an earlier marker would otherwise wait for a read of the whole log. */
  private static final int MAX_SEARCH_OFFSETS_AFTER_LOSS = 10_000_000;

  private final Lane lane;
  private final Supplier<ClusterImage> cluster;
  private final TxnLogReader reader;
  private final TxnMarkerAppender appender;
  private final Map<InDoubtTransaction, TxnOutcomeFinder.OpenTransaction> pending =
      new LinkedHashMap<>();

  /** The coordinators that know no pending producer, and that a retry need not read again. */
  private final BitSet searched = new BitSet();

  private boolean scheduled;
  private int failures;
  private volatile boolean closed;

  public InDoubtResolver(
      Lane lane, Supplier<ClusterImage> cluster, TxnLogReader reader, TxnMarkerAppender appender) {
    this.lane = lane;
    this.cluster = cluster;
    this.reader = reader;
    this.appender = appender;
  }

  /** Ends or releases a transaction, with retries for as long as this broker leads. Thread-safe. */
  public void resolve(InDoubtTransaction transaction) {
    lane.execute(() -> {
      ActiveProducer producer = transaction.producer();
      long lastMarkerMs =
          TxnMarkerSearch.lastBefore(
              transaction.partition().view(),
              producer.producerId(),
              producer.txnFirstOffset(),
              transaction.mayHaveLostTail() ? MAX_SEARCH_OFFSETS_AFTER_LOSS : MAX_SEARCH_OFFSETS);
      pending.put(
          transaction,
          new TxnOutcomeFinder.OpenTransaction(
              transaction.partition().topicPartition(),
              producer.producerId(),
              producer.epoch(),
              lastMarkerMs,
              transaction.mayHaveLostTail(),
              transaction.sinceMs()));
      searched.clear();
      schedule();
    });
  }

  private void schedule() {
    if (!scheduled && !closed) {
      scheduled = true;
      lane.schedule(BACKOFF.delayMs(failures + 1), this::run);
    }
  }

  private void run() {
    scheduled = false;
    pending.keySet().removeIf(transaction -> transaction.partition().partition().log().isClosed());
    ErrorCode error = searchAll();
    if (pending.isEmpty()) {
      failures = 0;
      return;
    }
    if (++failures == FAILURES_TO_WARN) {
      log.warn(
          "Cannot read {} to recover open transactions, will retry; their producers must wait transactions={} error={}",
          TransactionStateTopic.NAME,
          pending.size(),
          error);
    }

    schedule();
  }

  private ErrorCode searchAll() {
    ClusterImage image = cluster.get();
    TopicImage topic = image.topic(TransactionStateTopic.NAME);
    if (topic == null) {
      // Once metadata has arrived, a missing topic means that there is no coordinator to ask.
      pending.keySet().stream()
          .filter(
              transaction -> image.topic(transaction.partition().topicPartition().topic()) != null)
          .toList()
          .forEach(this::release);
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    ErrorCode failure = ErrorCode.NONE;
    for (PartitionImage partition : topic.partitions()) {
      if (closed || pending.isEmpty()) {
        return failure;
      }
      ErrorCode error =
          searched.get(partition.partition()) ? ErrorCode.NONE : search(image, partition);
      searched.set(partition.partition(), error == ErrorCode.NONE);
      failure =
          error == ErrorCode.NONE || failure == ErrorCode.TOPIC_AUTHORIZATION_FAILED
              ? failure
              : error;
    }
    if (failure == ErrorCode.NONE) {
      Map.copyOf(pending)
          .forEach((transaction, open) -> end(transaction, new TxnOutcomeFinder(open, 0)));
    } else if (failure == ErrorCode.TOPIC_AUTHORIZATION_FAILED && !pending.isEmpty()) {
      log.warn(
          "Cannot check open transactions for lost markers; allow the brokers to read {} transactions={}",
          TransactionStateTopic.NAME,
          pending.size());
      List.copyOf(pending.keySet()).forEach(this::release);
    }
    return failure;
  }

  /** Resolves the transactions whose producers one coordinator knows. */
  private ErrorCode search(ClusterImage image, PartitionImage coordinator) {
    Map<InDoubtTransaction, TxnOutcomeFinder> finders = new LinkedHashMap<>();
    Map<Long, List<TxnOutcomeFinder>> byProducer = new HashMap<>();
    pending.forEach((transaction, open) -> {
      PartitionImage data = image.partition(open.partition().topic(), open.partition().partition());
      boolean sameClock =
          data != null
              && data.replicas().size() == 1
              && data.replicas().equals(coordinator.replicas());
      TxnOutcomeFinder finder = new TxnOutcomeFinder(open, sameClock ? 0 : CLOCK_SKEW_MS);
      finders.put(transaction, finder);
      byProducer.computeIfAbsent(open.producerId(), id -> new ArrayList<>()).add(finder);
    });
    Map<String, List<TxnOutcomeFinder>> byId = new HashMap<>();
    ErrorCode error =
        reader.read(
            image,
            coordinator,
            new CoordinatorLoader(
                new ReplayListener() {
                  @Override
                  public void replay(
                      long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
                    TransactionMetadata record = TxnOutcomeFinder.decode(key, value);
                    if (record == null) {
                      return;
                    }
                    List<TxnOutcomeFinder> own = byProducer.get(record.producerId());
                    List<TxnOutcomeFinder> earlier =
                        own == null ? byId.get(record.id()) : byId.put(record.id(), own);
                    if (earlier != null && !earlier.equals(own)) {
                      earlier.forEach(finder -> finder.onRecord(record, timestampMs));
                    }
                    if (own != null) {
                      own.forEach(finder -> finder.onRecord(record, timestampMs));
                    }
                  }

                  @Override
                  public void onCorruptBatch(long baseOffset, InvalidRecordException cause) {
                    // The coordinator skips and logs it too.
                  }
                }));
    if (error == ErrorCode.NONE) {
      finders.forEach((transaction, finder) -> {
        if (finder.knowsProducer()) {
          end(transaction, finder);
        }
      });
    }
    return error;
  }

  private void release(InDoubtTransaction transaction) {
    pending.remove(transaction);
    transaction.release();
  }

  private void end(InDoubtTransaction transaction, TxnOutcomeFinder finder) {
    TxnOutcomeFinder.Outcome outcome = finder.outcome();
    if (outcome == null) {
      release(transaction);
    } else {
      pending.remove(transaction);
      write(transaction, outcome);
    }
  }

  private void write(InDoubtTransaction transaction, TxnOutcomeFinder.Outcome outcome) {
    ActiveProducer producer = transaction.producer();
    var marker =
        new TxnMarkerAppender.Marker(
            producer.producerId(),
            outcome.epoch(),
            outcome.committed(),
            false,
            Math.max(0, producer.coordinatorEpoch()));
    appender.append(
        transaction.partition(),
        marker,
        AppendOrigin.RECOVERY,
        error -> {
          if (error == ErrorCode.NONE) {
            log.warn(
                "Ended a transaction whose marker was lost partition={} producerId={} firstOffset={} outcome={}",
                transaction.partition().topicPartition(),
                producer.producerId(),
                producer.txnFirstOffset(),
                outcome.committed() ? "commit" : "abort");
          }
          if (error == ErrorCode.NONE
              || error == ErrorCode.INVALID_TXN_STATE
              || !transaction.partition().role().isLeader()) {
            transaction.release();
          } else if (!closed) {
            lane.execute(() -> lane.schedule(BACKOFF.maxMs(), () -> write(transaction, outcome)));
          }
        });
  }

  @Override
  public void close() {
    closed = true;
  }
}
