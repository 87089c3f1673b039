/** Avro schemas and Avro's binary encoding. */
@NullMarked
package io.castellan.server.schemas.avro;

import org.jspecify.annotations.NullMarked;
