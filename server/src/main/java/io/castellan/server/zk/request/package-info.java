/**
 * ZooKeeper request processing: the contracts of the handlers in {@code zk.request.handler}, and
 * the ensemble lane's state for each connection.
 *
 * <p>A handler decodes a request on the connection's event loop and processes it on the ensemble
 * lane. The response references the immutable znode or its children and is encoded later by the
 * event loop, so the lane neither copies nor encodes data.
 *
 * <p>A connection's responses are sent in request order. A read waits until all earlier writes of
 * its connection have been applied. A write does not wait and is prepared immediately, but earlier
 * reads cannot see its effect, because they run as soon as the write before them is applied.
 *
 * <p>Pings deliberately wait in the same order. A ping response that overtook a write would show
 * the client a zxid before the response that belongs to it.
 */
@NullMarked
package io.castellan.server.zk.request;

import org.jspecify.annotations.NullMarked;
