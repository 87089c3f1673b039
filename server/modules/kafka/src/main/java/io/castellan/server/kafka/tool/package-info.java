/**
 * Command-line tools that connect to a Castellan or Apache Kafka cluster as clients.
 *
 * <p>They use {@code BlockingKafkaClient}, secured according to a client properties file, with API
 * versions that every broker since 1.0 supports.
 */
@NullMarked
package io.castellan.server.kafka.tool;

import org.jspecify.annotations.NullMarked;
