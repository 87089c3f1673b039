/**
 * The console's client of a schema registry, and the section that shows its subjects.
 *
 * <p>The built-in registry is reached over HTTP like any other, so there is one code path, and the
 * registry applies the user's ACLs.
 */
@NullMarked
package io.castellan.server.console.schemas;

import org.jspecify.annotations.NullMarked;
