/** What the console adds to {@code ops.health}: links to its pages, and lag from its history. */
@NullMarked
package io.castellan.server.console.health;

import org.jspecify.annotations.NullMarked;
