/** {@code castellan mirror}, which follows a cluster, and the promotion of its topics. */
@NullMarked
package io.castellan.server.copy.mirror;

import org.jspecify.annotations.NullMarked;
