/** Mirrors, backups and restores of clusters under load. */
@NullMarked
package io.castellan.compat.copy;

import org.jspecify.annotations.NullMarked;
