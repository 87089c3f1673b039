/**
 * The transaction coordinator and producer id allocation: everything about idempotence and
 * transactions that is outside a partition's log.
 *
 * <p>There are two transaction protocol versions, and producers with the same transactional id may
 * alternate between them. In V1 a producer keeps its epoch across transactions, so a delayed
 * request can land in the wrong one. In V2 (KIP-890) every commit or abort bumps the epoch, and
 * partition leaders add partitions implicitly. The request version selects the protocol; the {@code
 * transaction.version} feature only tells clients which to use.
 *
 * <p>These classes use no threads, channels or files. Events are passed in, and actions go out
 * through the interfaces given to the constructors.
 */
@NullMarked
package io.castellan.server.kafka.txn.core;

import org.jspecify.annotations.NullMarked;
