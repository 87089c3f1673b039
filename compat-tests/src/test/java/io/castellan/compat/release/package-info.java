/** Checks that programs and data made with an earlier release work with this version. */
@NullMarked
package io.castellan.compat.release;

import org.jspecify.annotations.NullMarked;
