/** One handler per ZooKeeper operation, and the table that maps opcodes to handlers. */
@NullMarked
package io.castellan.server.zk.request.handler;

import org.jspecify.annotations.NullMarked;
