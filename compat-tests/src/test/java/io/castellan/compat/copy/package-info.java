/** Mirrors, backups and restores of clusters under load, as processes. */
@NullMarked
package io.castellan.compat.copy;

import org.jspecify.annotations.NullMarked;
