/** Tests that messages serialize byte for byte like Apache Kafka's generated classes. */
@NullMarked
package io.castellan.kafka.protocol.schema;

import org.jspecify.annotations.NullMarked;
