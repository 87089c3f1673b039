/**
 * Sockets and answers: which native transport carries us, how a port is opened, and how the answers
 * of one connection keep the order of its requests.
 *
 * <p>Both protocols answer a connection in request order, while the work behind two requests may
 * finish in any order and on any lane. {@link io.castellan.server.net.ReplyQueue} gives each
 * request a slot; a handler gets a one-shot {@link io.castellan.server.net.Reply}.
 *
 * <p>{@link io.castellan.server.net.RequestGate} gives every client listener backpressure, fair
 * turns and half-close. {@code BufferBudget} and {@link io.castellan.server.net.DescriptorBudget}
 * bound the memory and the file descriptors of all connections together.
 *
 * <p>Rejected: io_uring. With Netty 4.2.18 on Linux 6.18, on a busy machine of two cores, the
 * process took 4.8 s of processor time for a GB produced in records of 1 KiB, against 3.6 s with
 * epoll, and 1.4 s against 1.3 s for a GB consumed; the system's part of it was 2.0 s against 1.2
 * s, and 0.7 s against 0.3 s.
 */
@NullMarked
package io.castellan.server.net;

import org.jspecify.annotations.NullMarked;
