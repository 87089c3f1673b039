/**
 * The MapDB file that holds the console's older metric history. Nothing else depends on its
 * contents, so it may be deleted whenever the server is down.
 *
 * <p>MapDB and its dependencies are loaded only when there is a file to open, because loading them
 * takes longer than the rest of startup.
 */
@NullMarked
package io.castellan.server.derived;

import org.jspecify.annotations.NullMarked;
