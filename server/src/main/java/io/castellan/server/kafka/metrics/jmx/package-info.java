/**
 * The broker's JMX MBeans, under Apache Kafka's names and attributes, which dashboards, exporters
 * and cluster managers read.
 *
 * <p>{@link io.castellan.server.kafka.metrics.jmx.BrokerMBeanManager} registers the MBeans once an
 * MBean server exists, and then samples the counters every few seconds to compute rates. A broker
 * that is not monitored over JMX does none of this work.
 *
 * <p>Per-topic incoming traffic is derived from log growth, so the request path needs no per-topic
 * counters. Outgoing traffic is reported only for all topics together. Histograms cover the time
 * since startup, whereas Apache Kafka's decay within minutes.
 *
 * <p>There are no MBeans for components that only Apache Kafka has, such as purgatories and request
 * queues, because their values would be constant.
 */
@NullMarked
package io.castellan.server.kafka.metrics.jmx;

import org.jspecify.annotations.NullMarked;
