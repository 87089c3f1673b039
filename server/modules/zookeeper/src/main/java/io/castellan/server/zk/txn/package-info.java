/**
 * Turns client write requests into transactions, as Apache ZooKeeper's PrepRequestProcessor does.
 *
 * <p>This package is pure logic. {@link io.castellan.server.zk.txn.ZkTxnPreparer} validates a
 * request against the tree with all outstanding changes applied ({@link
 * io.castellan.server.zk.txn.OutstandingZnodeChanges}) and produces an idempotent transaction that
 * holds the final path, the new versions and the resolved ACL.
 *
 * <p>A failed request deliberately gets a transaction and a zxid too. All servers then count zxids
 * alike, and a client sees the failure only after the transactions that precede it.
 */
@NullMarked
package io.castellan.server.zk.txn;

import org.jspecify.annotations.NullMarked;
