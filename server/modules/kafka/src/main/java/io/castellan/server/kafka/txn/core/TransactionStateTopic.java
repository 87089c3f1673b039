package io.castellan.server.kafka.txn.core;

/** Constants for the internal transaction state topic. */
public final class TransactionStateTopic {
  /** The topic that stores transaction metadata. */
  public static final String NAME = "__transaction_state";

  private TransactionStateTopic() {}
}
