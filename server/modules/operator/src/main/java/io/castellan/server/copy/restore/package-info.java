/**
 * {@code castellan restore}: a store as the copier's source. {@link RestorePoint} chooses the
 * backups, {@link RestorePlan} decides what comes back, and {@link RestoreRun} writes that and
 * reads it back.
 */
@NullMarked
package io.castellan.server.copy.restore;

import org.jspecify.annotations.NullMarked;
