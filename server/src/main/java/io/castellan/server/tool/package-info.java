/**
 * The commands that need a node's classes or files, each in a package of its own. Those that are
 * only clients of a cluster are in the module {@code operator}. {@code commandtree} joins both into
 * the {@code castellan} command.
 */
@NullMarked
package io.castellan.server.tool;

import org.jspecify.annotations.NullMarked;
