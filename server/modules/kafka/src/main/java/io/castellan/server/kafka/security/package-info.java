/**
 * Kafka ACLs, the authorization decisions that follow from them, and delegation tokens. This
 * package is pure: it has no clock, I/O or threads.
 *
 * <p>ACLs are stored in ZooKeeper in Apache Kafka's format. {@code kafka.zk.store} reads and writes
 * them and publishes each state as an immutable {@link
 * io.castellan.server.kafka.security.KafkaAclSnapshot}.
 *
 * <p>With a delegation token (KIP-48), the workers of an authenticated principal authenticate as
 * that principal over SCRAM for a limited time. ZooKeeper stores everything about a token except
 * its HMAC, which every broker computes from the token ID and {@code delegation.token.secret.key}.
 * As in Apache Kafka, the controller creates, renews and expires tokens, so changes to one token
 * never race.
 */
@NullMarked
package io.castellan.server.kafka.security;

import org.jspecify.annotations.NullMarked;
