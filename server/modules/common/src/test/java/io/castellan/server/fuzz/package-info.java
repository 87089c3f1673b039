/** The fuzz test harness. The targets are the {@code *FuzzTest} classes next to each parser. */
@NullMarked
package io.castellan.server.fuzz;

import org.jspecify.annotations.NullMarked;
