/**
 * Keeps znodes, watches and sessions within the process's {@link
 * io.castellan.server.heap.StateBudget}.
 *
 * <p>A refused request gets SystemError. QuotaExceeded would say more, but clients from before 3.7
 * do not know its code: the Java client throws NullPointerException, and kazoo drops the
 * connection.
 */
@NullMarked
package io.castellan.server.zk.heap;

import org.jspecify.annotations.NullMarked;
