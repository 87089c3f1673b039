/** Protobuf schemas, as .proto text or as descriptors, and Protobuf's binary encoding. */
@NullMarked
package io.castellan.server.schemas.protobuf;

import org.jspecify.annotations.NullMarked;
