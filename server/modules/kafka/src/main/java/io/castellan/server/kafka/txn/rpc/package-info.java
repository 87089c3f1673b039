/**
 * Communication between transaction coordinators and partition leaders.
 *
 * <p>From the coordinator: COMMIT and ABORT markers (KIP-98). {@link
 * io.castellan.server.kafka.txn.rpc.TxnMarkerSender} appends them directly to partitions led by
 * this broker and sends the others to their leaders. Nothing is retried here; the coordinator
 * schedules retries.
 *
 * <p>To the coordinator: requests to verify or add a partition before a transaction's first write
 * to it (KIP-890), through {@link io.castellan.server.kafka.txn.rpc.AddPartitionsToTxnManager}. A
 * leader that may have lost a marker looks up the outcome in the coordinator's log, through {@code
 * InDoubtResolver}.
 */
@NullMarked
package io.castellan.server.kafka.txn.rpc;

import org.jspecify.annotations.NullMarked;
