/** The operations on groups of every type: their members, offsets and lag. */
@NullMarked
package io.castellan.server.ops.groups;

import org.jspecify.annotations.NullMarked;
