/** Tests the launchers of Apache's client tools in {@code bin/} as real processes. */
@NullMarked
package io.castellan.compat.tools;

import org.jspecify.annotations.NullMarked;
