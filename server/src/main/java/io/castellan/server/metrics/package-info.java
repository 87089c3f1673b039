/**
 * Counters, summaries and gauges, and the formats in which they are exported.
 *
 * <p>Recording a metric must be too cheap to show in a profile, so a metric belongs to one thread.
 * {@link io.castellan.server.metrics.SingleWriterCounter} and {@link
 * io.castellan.server.metrics.SummaryMetric} are written only by their owner, with plain loads and
 * opaque stores, and readers may see slightly stale values. {@link
 * io.castellan.server.metrics.ConcurrentCounter} is for counts that several event loops update. A
 * metric is a field of the object that updates it; the registry maps names to metrics and is used
 * only for reading.
 *
 * <p>{@code reset} deliberately does not write to a counter, because that would race with the
 * owner. It records the current value as a baseline instead.
 *
 * <p>Apache's sampled reservoirs for percentiles were rejected, because they need a random number
 * per request and give results that depend on chance. Castellan counts every value, in buckets that
 * are exact up to 31 and within 1/16 above that. Looking metrics up by name on the request path was
 * also rejected.
 */
@NullMarked
package io.castellan.server.metrics;

import org.jspecify.annotations.NullMarked;
