/** Immutable records that are shared by requests, responses, transactions and snapshots. */
@NullMarked
package io.castellan.zk.protocol.data;

import org.jspecify.annotations.NullMarked;
