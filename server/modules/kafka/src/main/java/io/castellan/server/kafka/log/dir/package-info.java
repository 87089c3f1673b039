/**
 * A log directory (one entry of {@code log.dirs}) and its metadata files: {@code meta.properties},
 * the offset checkpoints, the clean shutdown marker and {@code partition.metadata}.
 */
@NullMarked
package io.castellan.server.kafka.log.dir;

import org.jspecify.annotations.NullMarked;
