/**
 * The registry as a state machine. {@code RegistryState} applies the records of {@code _schemas},
 * and the other classes decide which records a request adds. A decision changes nothing: it takes
 * effect when its records come back from the log.
 *
 * <p>Applying a record parses no schema and follows no reference, so loading is fast, and works in
 * whatever order compaction has left the records.
 */
@NullMarked
package io.castellan.server.schemas.registry.core;

import org.jspecify.annotations.NullMarked;
