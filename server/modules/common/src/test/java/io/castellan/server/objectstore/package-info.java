/** Tests of the directory store. */
@NullMarked
package io.castellan.server.objectstore;

import org.jspecify.annotations.NullMarked;
