/**
 * The records of the KRaft metadata log, and the metadata versions and features that decide which
 * of them a controller may write. Class and field names follow Apache Kafka. Each record is its own
 * schema; see {@link io.castellan.kafka.protocol.schema}.
 */
@NullMarked
package io.castellan.kafka.protocol.metadata;

import org.jspecify.annotations.NullMarked;
