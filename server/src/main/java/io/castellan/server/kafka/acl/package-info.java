/**
 * Kafka ACLs and the authorization decisions that follow from them.
 *
 * <p>This package is pure: it has no clock, I/O or threads. ACLs are stored in ZooKeeper in Apache
 * Kafka's format. The controller package reads and writes them and publishes each state as an
 * immutable {@link io.castellan.server.kafka.acl.KafkaAclSnapshot}.
 */
@NullMarked
package io.castellan.server.kafka.acl;

import org.jspecify.annotations.NullMarked;
