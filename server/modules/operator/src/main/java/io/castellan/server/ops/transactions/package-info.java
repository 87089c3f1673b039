/**
 * Finds open transactions, tells those that hang from those that are only long, and aborts them
 * (KIP-664).
 *
 * <p>The two kinds need different aborts. A marker in one partition of a transaction that its
 * coordinator may still commit would split it into a committed and an aborted part. So only a
 * transaction that is proven to hang gets a marker, and the coordinator aborts any other.
 */
@NullMarked
package io.castellan.server.ops.transactions;

import org.jspecify.annotations.NullMarked;
