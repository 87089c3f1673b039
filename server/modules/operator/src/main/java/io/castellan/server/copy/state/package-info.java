/**
 * What a cluster has besides records, and the comparison with which a promotion, a backup and a
 * restore end.
 *
 * <p>A command succeeds because what it reads back equals what was asked for, not because its
 * writes have returned. What cannot be read counts as a difference.
 *
 * <p>That comparison is the pure {@code InventoryComparison}.
 */
@NullMarked
package io.castellan.server.copy.state;

import org.jspecify.annotations.NullMarked;
