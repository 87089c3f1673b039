/** Tests of fetch sessions and backfill scheduling. */
@NullMarked
package io.castellan.server.kafka.handler.fetch;

import org.jspecify.annotations.NullMarked;
