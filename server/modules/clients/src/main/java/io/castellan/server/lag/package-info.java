/**
 * The definition of consumer lag, which the broker's metrics, the console and {@code castellan lag}
 * share. Each of them fetches the offsets in its own way.
 *
 * <p>Lag is the number of records that a group can still read. It differs from that of {@code
 * kafka-consumer-groups.sh} in two ways. Deleted records do not count, or an alert on a quiet topic
 * would never end. An assigned partition without a commit counts in full, or a consumer that is
 * stuck on its first record would have no lag.
 */
@NullMarked
package io.castellan.server.lag;

import org.jspecify.annotations.NullMarked;
