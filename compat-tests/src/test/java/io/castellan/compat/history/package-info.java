/**
 * ZooKeeper clients that record a history of their operations while servers are killed and
 * partitioned, and a checker for the consistency guarantees that must hold despite those failures.
 *
 * <p>The checker does not need to search for a valid order of operations. A write's response has
 * its zxid and a read's response has the zxid of the write that it observed, so the total order is
 * known.
 */
@NullMarked
package io.castellan.compat.history;

import org.jspecify.annotations.NullMarked;
