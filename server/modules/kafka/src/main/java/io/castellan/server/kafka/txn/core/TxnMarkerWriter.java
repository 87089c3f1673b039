package io.castellan.server.kafka.txn.core;

/**
 * Sends transaction markers to partition leaders. The outcome for each partition is reported
 * exactly once to {@link TransactionCoordinatorShard#onMarkers}, unless the coordinator shard is
 * unloaded first. The outcomes may be spread over several calls.
 */
public interface TxnMarkerWriter {
  /** Makes a single attempt to send the transaction markers, without retries. */
  void write(TxnMarkers markers);
}
