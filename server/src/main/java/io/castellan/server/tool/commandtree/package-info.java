/** The tree of the {@code castellan} commands. */
@NullMarked
package io.castellan.server.tool.commandtree;

import org.jspecify.annotations.NullMarked;
