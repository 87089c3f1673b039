/**
 * {@code castellan backup}: a store as the copier's sink, and the commands that list, verify, prune
 * and monitor it. They keep the invariants of {@link io.castellan.server.copy.store}.
 */
@NullMarked
package io.castellan.server.copy.backup;

import org.jspecify.annotations.NullMarked;
