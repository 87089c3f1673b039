package io.castellan.server.zk.pipeline;

import io.castellan.zk.protocol.txn.LoggedTxn;

/**
 * The operations that the txnlog lane performs on the transaction log. Any method may throw a
 * {@link io.castellan.server.storage.StorageException}, after which the log must not be used.
 */
public interface ZkTxnLogWriter extends AutoCloseable {
  /**
   * Appends a transaction, which is not yet durable on return.
   *
   * @return the size of the log entry in bytes
   */
  int append(LoggedTxn txn);

  /** Makes everything appended so far durable. */
  void fsync();

  /** Rolls the transaction log, so that the next transaction is written to a new file. */
  void roll();

  @Override
  void close();
}
