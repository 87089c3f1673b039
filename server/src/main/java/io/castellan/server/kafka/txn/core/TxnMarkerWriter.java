package io.castellan.server.kafka.txn.core;

/**
 * Sends transaction markers to partition leaders. Each partition's outcome is reported once to
 * {@link TransactionCoordinatorShard#onMarkers}, in any number of calls, unless the shard is
 * unloaded first.
 */
public interface TxnMarkerWriter {
  /** Makes a single attempt to send the transaction markers, without retries. */
  void write(TxnMarkers markers);
}
