package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Aborts timed-out transactions and expires unused transactional ids. Owned by its shard. */
final class TxnExpirationManager {
  private static final Logger log = LoggerFactory.getLogger(TxnExpirationManager.class);

  /**
   * The maximum total length of the transactional ids in one batch of tombstones. The limit is on
   * length rather than count because ids may be long. The resulting batches are about as large as
   * Apache Kafka's.
   */
  private static final int CHARS_PER_BATCH = 16 * 1024;

  private final Map<String, TxnCacheEntry> entries;
  private final EndTxnProcessor endTxnProcessor;
  private final ConcurrentTxnRequestQueue waiters;
  private final TxnCoordinatorOptions options;
  private final Consumer<String> producerIdRequests;
  private long timeoutCheckAtMs = Long.MAX_VALUE;
  private long expiryCheckAtMs = Long.MAX_VALUE;

  TxnExpirationManager(
      Map<String, TxnCacheEntry> entries,
      EndTxnProcessor endTxnProcessor,
      ConcurrentTxnRequestQueue waiters,
      TxnCoordinatorOptions options,
      Consumer<String> producerIdRequests) {
    this.producerIdRequests = producerIdRequests;
    this.entries = entries;
    this.endTxnProcessor = endTxnProcessor;
    this.waiters = waiters;
    this.options = options;
  }

  /**
   * Schedules the checks for timed-out transactions and expired transactional ids, unless they are
   * already scheduled or there are no transactional ids.
   */
  void scheduleChecks(long nowMs) {
    if (!entries.isEmpty()) {
      if (timeoutCheckAtMs == Long.MAX_VALUE) {
        timeoutCheckAtMs = nowMs + options.timeoutCheckMs();
      }
      if (expiryCheckAtMs == Long.MAX_VALUE) {
        expiryCheckAtMs = nowMs + options.expiryCheckMs();
      }
    }
  }

  long wakeAtMs() {
    return Math.min(timeoutCheckAtMs, expiryCheckAtMs);
  }

  void onTime(long nowMs, CoordinatorResult out) {
    if (timeoutCheckAtMs <= nowMs) {
      timeoutCheckAtMs = Long.MAX_VALUE;
      abortTimedOut(nowMs, out);
    }
    if (expiryCheckAtMs <= nowMs) {
      expiryCheckAtMs = Long.MAX_VALUE;
      deleteExpiredIds(nowMs, out);
      scheduleChecks(nowMs);
    }
  }

  private void abortTimedOut(long nowMs, CoordinatorResult out) {
    for (TxnCacheEntry entry : entries.values()) {
      if (entry.current != null && entry.current.state() == KafkaTransactionState.ONGOING) {
        timeoutCheckAtMs = nowMs + options.timeoutCheckMs();
        abortIfTimedOut(entry, RecordBatch.NO_PRODUCER_ID, nowMs, out);
      }
    }
  }

  void abortIfTimedOut(
      TxnCacheEntry entry, long spareProducerId, long nowMs, CoordinatorResult out) {
    TransactionMetadata current = entry.current;
    if (current == null
        || current.state() != KafkaTransactionState.ONGOING
        || entry.writing
        || current.startMs() + current.timeoutMs() >= nowMs) {
      return;
    }
    if (spareProducerId < 0 && endTxnProcessor.needsProducerId(current)) {
      out.respond(producerIdRequests, entry.id);
      return;
    }
    log.info(
        "Aborting a transaction that exceeded its producer's transaction.timeout.ms"
            + " transactionalId={} producerId={} timeoutMs={}",
        entry.id,
        current.producerId(),
        current.timeoutMs());
    endTxnProcessor.abort(
        entry, current, spareProducerId, (error, laterMs, next) -> {}, nowMs, out);
  }

  private void deleteExpiredIds(long nowMs, CoordinatorResult out) {
    List<TxnCacheEntry> batch = new ArrayList<>();
    int chars = 0;
    for (TxnCacheEntry entry : entries.values()) {
      TransactionMetadata current = entry.current;
      if (current != null && !entry.writing && isExpired(current, nowMs)) {
        batch.add(entry);
        chars += entry.id.length();
        if (chars >= CHARS_PER_BATCH) {
          writeTombstones(batch, out);
          batch = new ArrayList<>();
          chars = 0;
        }
      }
    }
    if (!batch.isEmpty()) {
      writeTombstones(batch, out);
    }
  }

  private boolean isExpired(TransactionMetadata transaction, long nowMs) {
    return switch (transaction.state()) {
      case EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT ->
          transaction.updatedMs() <= nowMs - options.idExpirationMs();
      case ONGOING, PREPARE_COMMIT, PREPARE_ABORT, DEAD, PREPARE_EPOCH_FENCE -> false;
    };
  }

  private void writeTombstones(List<TxnCacheEntry> expired, CoordinatorResult out) {
    List<CoordinatorRecord> tombstones = new ArrayList<>(expired.size());
    for (TxnCacheEntry entry : expired) {
      entry.writing = true;
      tombstones.add(TransactionStateRecordSerde.tombstone(entry.id));
    }
    out.append(
        tombstones,
        (error, nowMs, next) -> {
          for (TxnCacheEntry entry : expired) {
            entry.writing = false;
            if (error == ErrorCode.NONE) {
              entries.remove(entry.id, entry);
              entry.count(null);
            }
            waiters.onChange(entry, nowMs, next);
          }
          if (error == ErrorCode.NONE) {
            log.info(
                "Deleted transactional ids that were unused for transactional.id.expiration.ms"
                    + " count={} expirationMs={} ids={}",
                expired.size(),
                options.idExpirationMs(),
                expired.stream().map(entry -> entry.id).toList());
          }
        });
  }

  /**
   * Aborts the open transactions and fences their producers, which may hold the next epoch already.
   * Those of a two-phase commit (KIP-939), which Apache Kafka stores with the largest timeout, are
   * for their external coordinator to end.
   */
  void abortAll(long nowMs, CoordinatorResult out) {
    for (TxnCacheEntry entry : entries.values()) {
      TransactionMetadata current = entry.current;
      if (current != null
          && current.state() == KafkaTransactionState.ONGOING
          && current.timeoutMs() != Integer.MAX_VALUE) {
        log.warn(
            "Aborting a transaction whose latest state may have been lost in a crash transactionalId={} producerId={}",
            entry.id,
            current.producerId());
        endTxnProcessor.fence(entry, current, (error, laterMs, next) -> {}, nowMs, out);
      }
    }
  }
}
