/**
 * ZooKeeper transactions, as proposed by the leader and stored in the transaction log.
 *
 * <p>Both use the same serialized form, {@link io.castellan.zk.protocol.txn.LoggedTxn}: a header, a
 * body, and optionally the digest of the data tree after the transaction. Some bodies are shared by
 * two operations (create and create2, delete and deleteContainer, setData and reconfig), which only
 * the type field distinguishes.
 *
 * <p>The readers deliberately accept three irregularities. A create may lack its last field, as
 * written before ZooKeeper 3.4. A closeSession may have no body. Trailing bytes that are not a
 * digest are ignored.
 */
@NullMarked
package io.castellan.zk.protocol.txn;

import org.jspecify.annotations.NullMarked;
