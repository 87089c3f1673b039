/**
 * Delegation tokens (KIP-48). An authenticated principal obtains a time-limited token that its
 * workers use to authenticate as that principal over SCRAM.
 *
 * <p>ZooKeeper stores everything about a token except its HMAC, which every broker computes from
 * the token ID and {@code delegation.token.secret.key}. As in Apache Kafka, the controller creates,
 * renews and expires tokens, so changes to one token never race.
 */
@NullMarked
package io.castellan.server.kafka.delegation;

import org.jspecify.annotations.NullMarked;
