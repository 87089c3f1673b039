/**
 * What Avro, Protobuf and JSON Schema have in common: a parsed schema, compatibility levels, the
 * framing of records, and the limits on all of them.
 */
@NullMarked
package io.castellan.server.schemas;

import org.jspecify.annotations.NullMarked;
