/** Handlers of the requests for configs, client quotas and client metrics subscriptions. */
@NullMarked
package io.castellan.server.kafka.handler.config;

import org.jspecify.annotations.NullMarked;
