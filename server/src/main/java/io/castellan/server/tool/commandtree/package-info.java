/**
 * The tree of the {@code castellan} commands.
 *
 * <p>It loads only the chosen command, and generates the completion.
 */
@NullMarked
package io.castellan.server.tool.commandtree;

import org.jspecify.annotations.NullMarked;
