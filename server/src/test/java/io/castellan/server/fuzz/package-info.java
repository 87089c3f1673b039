/**
 * The harness of the fuzz tests. The targets are the {@code *FuzzTest} classes beside each parser.
 */
@NullMarked
package io.castellan.server.fuzz;

import org.jspecify.annotations.NullMarked;
