/** Tests of the on-disk log, its durability guarantees and its handling of corrupt files. */
@NullMarked
package io.castellan.server.kafka.log;

import org.jspecify.annotations.NullMarked;
