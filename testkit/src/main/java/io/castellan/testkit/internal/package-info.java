/**
 * The boundary between the application's class loader and the server's. Not public API: the types
 * are public only because package access does not cross class loaders.
 */
@NullMarked
package io.castellan.testkit.internal;

import org.jspecify.annotations.NullMarked;
