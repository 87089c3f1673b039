/**
 * A byte-level ZooKeeper client, for sending what no client library would: malformed requests and
 * unusual request orders.
 *
 * <p>The encoding is written by hand, so that it shares no bugs with Castellan's or Apache
 * ZooKeeper's codec. The expected result is Apache ZooKeeper's response to the same bytes.
 */
@NullMarked
package io.castellan.compat.raw;

import org.jspecify.annotations.NullMarked;
