/** The client of a schema registry, Castellan's or any other with Confluent's API. */
@NullMarked
package io.castellan.server.ops.schemas;

import org.jspecify.annotations.NullMarked;
