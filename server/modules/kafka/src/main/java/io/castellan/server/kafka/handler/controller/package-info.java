/**
 * Handlers of the requests between the controller and the brokers, in both directions. The
 * implementation of {@code BrokerLifecycle} registers those that its kind of cluster uses.
 */
@NullMarked
package io.castellan.server.kafka.handler.controller;

import org.jspecify.annotations.NullMarked;
