/**
 * Lanes: single-threaded executors that own the server's mutable state.
 *
 * <p>Most mutable objects belong to one lane or to one connection's event loop. Other threads
 * submit tasks to the lane's queue, and the lane runs them one at a time, so its state needs no
 * locks. After each batch of tasks, a lane runs its registered hooks, such as one fsync or one
 * flush, before responses are sent. This gives group commit without a timer.
 *
 * <p>Under light load, thread wake-ups are most of the cost of a small request. If a lane is idle
 * and its tasks never block, the submitting thread can therefore run the task itself; see {@link
 * io.castellan.server.lane.Lane#executeInline}. ZooKeeper's ensemble lane works this way. A create
 * request then needs two wake-ups instead of four, and a read needs none. Under heavy load the lane
 * is never idle, so tasks queue up and its own thread runs them.
 *
 * <p>An idle lane does not busy-wait. That would save the same wake-ups, but use a core that other
 * threads need.
 *
 * <p>The queue is deliberately unbounded. {@link io.castellan.server.lane.Lane#tryExecute} rejects
 * new work when the queue reaches its nominal capacity. {@link
 * io.castellan.server.lane.Lane#execute} never rejects, and is for follow-up steps of accepted
 * work, such as the completion of a disk write. Limiting those too could deadlock two lanes that
 * submit tasks to each other.
 */
@NullMarked
package io.castellan.server.lane;

import org.jspecify.annotations.NullMarked;
