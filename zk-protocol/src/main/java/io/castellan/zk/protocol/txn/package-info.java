/**
 * ZooKeeper transactions, as proposed by the leader and stored in the transaction log.
 *
 * <p>Proposals and log entries have the same serialized form, {@link
 * io.castellan.zk.protocol.txn.LoggedTxn}: a header, a body, and optionally the digest of the data
 * tree after the transaction. Three pairs of operations share a body format and differ only in the
 * header's type field: create and create2, delete and deleteContainer, and setData and reconfig.
 *
 * <p>The readers deliberately accept three irregularities. A create may lack its last field, as
 * written before ZooKeeper 3.4. A closeSession may have no body. Trailing bytes that are not a
 * digest are ignored.
 */
@NullMarked
package io.castellan.zk.protocol.txn;

import org.jspecify.annotations.NullMarked;
