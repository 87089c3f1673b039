/**
 * The audit log (ZOOKEEPER-1260). It has one line for every client write, for every ephemeral znode
 * deleted with its session, and for server start and stop.
 *
 * <p>The line format and the logger name ({@code org.apache.zookeeper.audit.Slf4jAuditLogger})
 * match Apache ZooKeeper, because log shippers and logging configurations depend on them.
 *
 * <p>The ensemble lane formats the lines and a separate lane writes them, so the ensemble lane
 * normally does not block on disk I/O. When the queue is full, however, the ensemble lane
 * deliberately writes the line itself. A slow disk then slows the server down, as in Apache
 * ZooKeeper, instead of losing lines or exhausting memory.
 */
@NullMarked
package io.castellan.server.zk.audit;

import org.jspecify.annotations.NullMarked;
