/**
 * The controller's decision logic. This package is pure: events go in, effects come out, and
 * nothing reads a clock, file or socket.
 *
 * <p>{@link io.castellan.server.kafka.controller.core.ControllerStateMachine} holds the
 * controller's state and returns a {@link
 * io.castellan.server.kafka.controller.core.ControllerEventSideEffects} for each event: writes to
 * the metadata store, requests to brokers, and metadata changes. {@code kafka.zk.controller}
 * executes that output.
 *
 * <p>A decision takes effect only once it is stored, so the controller keeps it pending and
 * notifies no broker while the write is in flight.
 */
@NullMarked
package io.castellan.server.kafka.controller.core;

import org.jspecify.annotations.NullMarked;
