/**
 * {@code castellan backup} and {@code restore}: a store as the copier's sink and source.
 *
 * <p>No object is ever replaced or deleted. A manifest is written after all that it refers to, and
 * names its parent. So an interrupted backup harms no earlier one, and two at once only make two
 * branches, which needs no lock.
 */
@NullMarked
package io.castellan.server.copy.backup;

import org.jspecify.annotations.NullMarked;
