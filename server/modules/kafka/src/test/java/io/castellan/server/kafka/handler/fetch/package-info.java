/** Tests of fetch sessions and of the scheduling of fetches that read old data from disk. */
@NullMarked
package io.castellan.server.kafka.handler.fetch;

import org.jspecify.annotations.NullMarked;
