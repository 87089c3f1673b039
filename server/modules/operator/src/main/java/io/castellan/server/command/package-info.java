/**
 * The everyday commands, such as {@code castellan topic}. They read arguments and print results,
 * and leave the work to {@code ops}.
 */
@NullMarked
package io.castellan.server.command;

import org.jspecify.annotations.NullMarked;
