/**
 * Message serialization: a Java record's declaration is its schema, and its codec is derived from
 * that declaration.
 *
 * <p>{@link io.castellan.kafka.protocol.schema.Codecs} provides one {@link
 * io.castellan.kafka.protocol.schema.Codec} per record and version, and {@link
 * io.castellan.kafka.protocol.schema.OutboundFrame#response} serializes a response. Annotations on
 * the record components declare the versions in which a field exists or is nullable, its value in
 * other versions ({@link io.castellan.kafka.protocol.schema.Default}), whether it may be dropped
 * silently ({@link io.castellan.kafka.protocol.schema.Ignorable}), and its tag.
 *
 * <p>A codec starts out interpreted, using reflection. A method handle tree takes milliseconds to
 * build and thousands of calls to become fast, and most message types are rare. When a compiled
 * codec fails to decode a message, the message is read again by the interpreted codec to identify
 * the field; the cost does not matter because the connection is about to be closed. A tagged field
 * is written before its size is known, and is shifted if the size needs more than one byte. This is
 * cheaper than a sizing pass over every message.
 *
 * <p>{@code KafkaMessageCodecBenchmark}, in the test sources, compares these codecs with Apache
 * Kafka's generated classes.
 *
 * <p>Rejected alternatives: generated sources (a build step and 180 codec classes) and hand-written
 * codecs (1,500 fields, each in several versions).
 */
@NullMarked
package io.castellan.kafka.protocol.schema;

import org.jspecify.annotations.NullMarked;
