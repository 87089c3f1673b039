/** End-to-end tests of the broker, using Apache Kafka's clients and raw requests. */
@NullMarked
package io.castellan.server.kafka.broker;

import org.jspecify.annotations.NullMarked;
