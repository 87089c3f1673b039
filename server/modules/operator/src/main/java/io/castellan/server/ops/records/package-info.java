/** Reads, writes, decodes and filters records. CEL and the schema libraries load on first use. */
@NullMarked
package io.castellan.server.ops.records;

import org.jspecify.annotations.NullMarked;
