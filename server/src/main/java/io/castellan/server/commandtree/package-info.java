/** The tree of the {@code castellan} commands. */
@NullMarked
package io.castellan.server.commandtree;

import org.jspecify.annotations.NullMarked;
