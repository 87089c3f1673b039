/**
 * MapDB stores for state that is derived from the logs and kept only to save time.
 *
 * <p>A store is one file next to the data, and may be deleted whenever the server is down. Code
 * that uses a store must be able to rebuild the contents from the logs, and to detect contents that
 * do not match the logs, such as an old copy or a file from another cluster. An unreadable file is
 * deleted with a warning.
 *
 * <p>MapDB and its dependencies are loaded when the first store is opened, because loading them
 * takes longer than the rest of startup. Call {@link
 * io.castellan.server.derived.CheckpointKeyValueStoreFactory#exists} first if the store may not
 * exist.
 */
@NullMarked
package io.castellan.server.derived;

import org.jspecify.annotations.NullMarked;
