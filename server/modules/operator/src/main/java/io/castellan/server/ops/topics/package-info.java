/** The operations on topics. */
@NullMarked
package io.castellan.server.ops.topics;

import org.jspecify.annotations.NullMarked;
