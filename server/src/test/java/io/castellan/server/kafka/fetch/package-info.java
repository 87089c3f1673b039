/** Tests of fetch sessions and backfill scheduling. */
@NullMarked
package io.castellan.server.kafka.fetch;

import org.jspecify.annotations.NullMarked;
