/**
 * Formats the directories of a KRaft node as Apache Kafka's {@code kafka-storage.sh} does, and
 * reads the records that formatting leaves for the first controller.
 */
@NullMarked
package io.castellan.server.kafka.format;

import org.jspecify.annotations.NullMarked;
