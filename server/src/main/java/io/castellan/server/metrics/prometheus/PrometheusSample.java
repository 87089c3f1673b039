package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;

/** The current value of one time series, under its Prometheus name. */
public record PrometheusSample(String name, MetricLabels labels, double value) {}
