/**
 * Tests that run the scripts in bin/ through the shell, as operators do, without needing a real
 * build.
 */
@NullMarked
package io.castellan.server.scripts;

import org.jspecify.annotations.NullMarked;
