/**
 * Kafka's request and response messages, one class per API, and the coordinator records and
 * consumer protocol messages that use the same encoding. Every message is a Java record whose
 * components, in wire order, are its schema; see {@link io.castellan.kafka.protocol.schema}.
 *
 * <p>Names follow the latest Apache Kafka release. Nested structs are named as in the protocol
 * guide, without the API name as a prefix. Annotations on each field give the versions in which it
 * exists.
 */
@NullMarked
package io.castellan.kafka.protocol.message;

import org.jspecify.annotations.NullMarked;
