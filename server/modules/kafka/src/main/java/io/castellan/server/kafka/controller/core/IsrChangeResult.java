package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.PartitionState;
import org.jspecify.annotations.Nullable;

/**
 * The controller's response to an {@link IsrChangeRequest}.
 *
 * @param error {@code NONE} if the requested state is in effect
 * @param state the current state, or null if it is unknown
 * @param partitionEpoch the version of that state
 */
public record IsrChangeResult(
    ErrorCode error, @Nullable PartitionState state, int partitionEpoch) {}
