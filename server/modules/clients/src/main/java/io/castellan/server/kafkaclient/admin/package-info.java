/**
 * Kafka's admin API for the servers, the console and the commands.
 *
 * <p>The {@code *Calls} classes, one for each area, build the requests, know their versions and
 * decode the responses. Their results carry the brokers' errors as values, and any client can send
 * them. {@link io.castellan.server.kafkaclient.admin.ClusterAdmin} adds routing, retries and the
 * fallbacks for old brokers, for threads that may block.
 *
 * <p>{@code ConfigAdmin} reads and changes configs, and {@code ChangeBarrier} waits until the
 * brokers show a change.
 */
@NullMarked
package io.castellan.server.kafkaclient.admin;

import org.jspecify.annotations.NullMarked;
