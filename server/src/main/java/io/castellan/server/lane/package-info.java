/**
 * Lanes: single-threaded executors that own the server's mutable state.
 *
 * <p>Every mutable object belongs to one lane or to one connection's event loop. Other threads
 * submit tasks to the lane's queue, and the lane runs them one at a time, so its state needs no
 * locks. A lane drains its queue and then runs its drained hooks (one fsync, one flush) before
 * responses are sent, which gives group commit without a timer.
 *
 * <p>A lane whose tasks never block, such as ZooKeeper's ensemble lane, can run inline while it is
 * idle: the submitting thread runs the task itself, see {@link
 * io.castellan.server.lane.Lane#executeInline}. Under light load, thread wake-ups are most of the
 * cost of a small request. Inline execution reduces a create from four wake-ups to two (none on a
 * fast disk), and a get needs none. Under heavy load the lane is always held, so tasks queue up and
 * its own thread runs them.
 *
 * <p>Spinning before the thread parks was rejected. It saves the same wake-ups but burns a core
 * that other threads need.
 *
 * <p>The queue is deliberately unbounded. {@link io.castellan.server.lane.Lane#tryExecute} rejects
 * new work when the depth reaches the capacity, while {@link io.castellan.server.lane.Lane#execute}
 * always accepts work that was already admitted, such as the completion of a disk write. Bounding
 * both could deadlock two lanes that complete each other's work.
 */
@NullMarked
package io.castellan.server.lane;

import org.jspecify.annotations.NullMarked;
