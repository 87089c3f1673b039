/** Tests the release archive that {@code mvn package} builds, used as a new user would use it. */
@NullMarked
package io.castellan.compat.distribution;

import org.jspecify.annotations.NullMarked;
