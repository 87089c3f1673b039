package io.castellan.server.kafka.txn.core;

/**
 * The broker configs of the transaction coordinator.
 *
 * @param timeoutCheckMs {@code transaction.abort.timed.out.transaction.cleanup.interval.ms}
 * @param idExpirationMs {@code transactional.id.expiration.ms}
 * @param expiryCheckMs {@code transaction.remove.expired.transaction.cleanup.interval.ms}
 */
public record TxnCoordinatorOptions(int timeoutCheckMs, int idExpirationMs, int expiryCheckMs) {}
