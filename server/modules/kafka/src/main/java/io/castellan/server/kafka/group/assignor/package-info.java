/**
 * Server-side partition assignors for consumer groups (KIP-848). They are pure functions.
 *
 * <p>Both give the same guarantees as the Apache Kafka assignors of the same name, but do not
 * necessarily produce the same assignment.
 */
@NullMarked
package io.castellan.server.kafka.group.assignor;

import org.jspecify.annotations.NullMarked;
