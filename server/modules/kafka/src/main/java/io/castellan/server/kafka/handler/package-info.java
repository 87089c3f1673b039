/**
 * Helpers that the Kafka request handlers share. The handlers are in the subpackages, one class per
 * API, and are listed in {@code KafkaApis}. Each handler documents the versions that it supports
 * and how they differ.
 *
 * <p>Handlers hold no per-request state and access partitions only through {@code PartitionHandle}
 * and {@code LogView}.
 *
 * <p>Every implemented version is advertised, starting from the oldest. Produce and Fetch start at
 * version 0, which Apache Kafka 4.x no longer supports: message formats 0 and 1 are up-converted on
 * produce, and batches are down-converted on fetch for old clients.
 */
@NullMarked
package io.castellan.server.kafka.handler;

import org.jspecify.annotations.NullMarked;
