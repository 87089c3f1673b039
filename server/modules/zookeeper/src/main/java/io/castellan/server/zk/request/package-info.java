/**
 * ZooKeeper request processing: the contracts of the handlers in {@code zk.request.handler}, and
 * the ensemble lane's state for each connection.
 *
 * <p>A handler decodes a request on the connection's event loop and processes it on the ensemble
 * lane. The response references the immutable znode or its children and is encoded later by the
 * event loop, so the lane neither copies nor encodes data.
 *
 * <p>A connection's responses are sent in request order. A read waits until all earlier writes of
 * its connection have been applied. A write does not wait and is prepared immediately. A read still
 * never sees a later write, because each read runs as soon as the preceding write is applied.
 *
 * <p>A ping deliberately waits like a read. If its response overtook the response to a write, the
 * client could see that write's zxid before the write's result.
 */
@NullMarked
package io.castellan.server.zk.request;

import org.jspecify.annotations.NullMarked;
