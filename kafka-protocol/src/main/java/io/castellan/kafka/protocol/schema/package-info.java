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
 * <p>A codec starts out interpreted, using reflection, and is compiled to method handles only once
 * it is used often. Compiling every codec would be wasteful: compiled code takes milliseconds to
 * build and thousands of calls to become fast, and most message types are rare. When a compiled
 * codec fails to decode a message, the interpreted codec reads the message again to identify the
 * malformed field. That cost does not matter, because the connection is about to be closed.
 *
 * <p>The writer reserves one byte for the size of a tagged field, and moves the value if the size
 * turns out to need more. This is cheaper than computing the size of every message in a separate
 * pass.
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
