/**
 * A deterministic simulation framework for testing state machines: virtual time, a network that
 * delays, drops and duplicates messages, hosts that crash, and disks that lose unflushed data.
 * Everything derives from one seed, so any failure can be reproduced.
 *
 * <p>{@link io.castellan.server.simulation.DiscreteEventSimulation} owns the clock and the event
 * queue, and checks every {@link io.castellan.server.simulation.SimulationInvariant} after each
 * event. {@link io.castellan.server.simulation.SimulatedNetwork} carries messages between {@link
 * io.castellan.server.simulation.SimulatedHost}s, {@link
 * io.castellan.server.simulation.SimulatedDisk} holds the state that survives a crash, and {@link
 * io.castellan.server.simulation.FaultInjector} injects faults. None of them depends on the system
 * under test.
 */
@NullMarked
package io.castellan.server.simulation;

import org.jspecify.annotations.NullMarked;
