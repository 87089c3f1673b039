/**
 * The broker's metrics in the Prometheus text format: clients, traffic, logs, replication and the
 * log cleaner.
 *
 * <p>The names are those that common exporters give to Apache Kafka's MBeans, so existing
 * dashboards work. For example, {@code kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec}
 * becomes {@code kafka_server_brokertopicmetrics_bytesin_total}.
 *
 * <p>Traffic is exported as counters rather than rates, because a rate computed from two scrapes is
 * more informative than one smoothed by the server.
 *
 * <p>The request path has no per-topic counters. Partition metrics are read from the logs at scrape
 * time.
 */
@NullMarked
package io.castellan.server.kafka.metrics;

import org.jspecify.annotations.NullMarked;
