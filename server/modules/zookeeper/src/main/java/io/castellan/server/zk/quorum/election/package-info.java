/**
 * The connections used for leader election. Each pair of servers shares one connection, which the
 * server with the higher ID opens.
 *
 * <p>Surprising decisions: the server with the lower ID also connects, identifies itself and
 * disconnects, which asks the other to connect back. An unsent notification is replaced by the next
 * one, because only the latest vote matters.
 */
@NullMarked
package io.castellan.server.zk.quorum.election;

import org.jspecify.annotations.NullMarked;
