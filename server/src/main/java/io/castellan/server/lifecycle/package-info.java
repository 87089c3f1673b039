/** Ordered shutdown of the components that a server opens while it starts. */
@NullMarked
package io.castellan.server.lifecycle;

import org.jspecify.annotations.NullMarked;
