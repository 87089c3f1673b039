/**
 * Ordered shutdown of the components that a server opens while it starts, and the mode in which a
 * server shares its JVM with another application.
 */
@NullMarked
package io.castellan.server.lifecycle;

import org.jspecify.annotations.NullMarked;
