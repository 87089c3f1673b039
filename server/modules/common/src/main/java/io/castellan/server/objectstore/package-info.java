/**
 * The object store that holds remote segments or backups, and its implementation on a directory. It
 * knows keys and bytes, and nothing of segments.
 *
 * <p>The interface is blocking, because its callers have threads of their own for copying and for
 * remote reads, and both read or write local files between calls.
 */
@NullMarked
package io.castellan.server.objectstore;

import org.jspecify.annotations.NullMarked;
