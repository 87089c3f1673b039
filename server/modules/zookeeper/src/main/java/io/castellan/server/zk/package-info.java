/**
 * The ZooKeeper server: its listener, its client connections, and the class that wires its
 * components together.
 *
 * <p>Request path: {@link io.castellan.server.zk.ZkConnection} decodes requests on the event loop
 * and passes all requests from one socket read to the ensemble lane as a single task. On that lane,
 * {@link io.castellan.server.zk.request.ZkServerCnxn} processes them and responds in the order in
 * which the connection sent them.
 */
@NullMarked
package io.castellan.server.zk;

import org.jspecify.annotations.NullMarked;
