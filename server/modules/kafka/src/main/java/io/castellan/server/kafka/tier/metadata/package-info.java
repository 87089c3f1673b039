/**
 * Records which segments are in remote storage (KIP-405). The records and the topic, {@code
 * __remote_log_metadata}, are those of Apache Kafka's default metadata manager, so that Apache
 * brokers and Castellan brokers can share a cluster's remote log.
 */
@NullMarked
package io.castellan.server.kafka.tier.metadata;

import org.jspecify.annotations.NullMarked;
