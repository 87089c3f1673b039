/**
 * Project-wide checks: the dependency rules between packages, and the hygiene of the source tree.
 */
@NullMarked
package io.castellan.server.architecture;

import org.jspecify.annotations.NullMarked;
