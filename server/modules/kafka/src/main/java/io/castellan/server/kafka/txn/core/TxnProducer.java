package io.castellan.server.kafka.txn.core;

/** Identifies a transactional producer by transactional id, producer id and epoch. */
public record TxnProducer(String transactionalId, long producerId, short epoch) {}
