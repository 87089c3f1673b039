/**
 * ZooKeeper's wire protocol and file formats, modeled as Java records.
 *
 * <p>This package holds the enums and their wire codes. The subpackages are {@code jute} (primitive
 * encoding), {@code data} (shared records), {@code message} (client requests and responses), {@code
 * txn} (transaction log entries), {@code quorum} (server-to-server messages) and {@code net} (Netty
 * framing).
 *
 * <p>The module contains no server logic and uses no clocks, threads or files. Lookups by code
 * return null for an unknown code, because only the caller knows whether to close the connection,
 * return an error or leave a file untouched.
 */
@NullMarked
package io.castellan.zk.protocol;

import org.jspecify.annotations.NullMarked;
