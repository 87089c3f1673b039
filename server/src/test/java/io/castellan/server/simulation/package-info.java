/**
 * A deterministic simulation framework for testing state machines: virtual time, a network that
 * delays, drops and duplicates messages, hosts that crash, and disks that lose unflushed data.
 * Everything derives from one seed, so any failure can be reproduced.
 *
 * <p>{@link io.castellan.server.simulation.Simulation} owns the clock and the event queue, and
 * checks every {@link io.castellan.server.simulation.Invariant} after each event. {@link
 * io.castellan.server.simulation.Links} carries messages between {@link
 * io.castellan.server.simulation.Host}s, {@link io.castellan.server.simulation.Disk} holds the
 * state that survives a crash, and {@link io.castellan.server.simulation.Nemesis} injects faults.
 * None of them depends on the system under test.
 */
@NullMarked
package io.castellan.server.simulation;

import org.jspecify.annotations.NullMarked;
