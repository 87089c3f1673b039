/** What a copy contains, and whether it can continue, as pure functions. */
@NullMarked
package io.castellan.server.copy.core;

import org.jspecify.annotations.NullMarked;
