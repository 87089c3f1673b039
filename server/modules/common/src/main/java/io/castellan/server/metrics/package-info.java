/**
 * Counters, histograms and gauges, and the registry in which each server declares them. The
 * subpackages export a registry over JMX and to Prometheus.
 *
 * <p>To make recording cheap, most of ZooKeeper's metrics are written by only one thread. {@link
 * io.castellan.server.metrics.SingleWriterCounter} and {@link
 * io.castellan.server.metrics.SummaryMetric} use plain loads and opaque stores, so readers may see
 * slightly stale values. {@link io.castellan.server.metrics.ConcurrentCounter} is for counts that
 * several event loops update. Each metric is a field of the object that updates it, so requests
 * never look a metric up by name. The registry maps names to metrics only for reading.
 *
 * <p>{@code reset} does not write to a counter, because that would race with the writing thread. It
 * records the current value as a baseline instead.
 *
 * <p>Percentiles come from a histogram that counts every value, and cover the last four to five
 * minutes. They are exact up to 31, and have a relative error of at most 1/16 above that. Apache's
 * reservoir sampling is not used, because it needs a random number per request and gives results
 * that depend on chance. Neither is HdrHistogram, whose recorders add two atomic operations on
 * shared state to every value and need tens of kilobytes for each of ZooKeeper's many summaries.
 */
@NullMarked
package io.castellan.server.metrics;

import org.jspecify.annotations.NullMarked;
