/** Exports metric registries in the Prometheus text format. */
@NullMarked
package io.castellan.server.metrics.prometheus;

import org.jspecify.annotations.NullMarked;
