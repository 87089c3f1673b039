/**
 * File primitives for durable storage: nothing is acknowledged before it is on disk, and every
 * error names its file.
 *
 * <p>A directory entry is durable only after its directory has been fsynced, so every create,
 * rename or delete here also fsyncs the directory. A failed write or fsync is never retried. After
 * a failed fsync, Linux may drop the dirty pages and report success the next time ("fsyncgate",
 * 2018), so the file rejects all further operations.
 *
 * <p>Memory-mapped writes were rejected, because they turn a full disk into a SIGBUS instead of an
 * error.
 */
@NullMarked
package io.castellan.server.storage;

import org.jspecify.annotations.NullMarked;
