package io.castellan.server.ops.groups;

import io.castellan.server.ops.OpenApiDescription;
import org.jspecify.annotations.Nullable;

/** One row of a list of groups. A value that could not be fetched is null. */
public record GroupSummary(
    String id,
    GroupType type,
    String protocolType,
    @Nullable String state,
    @Nullable Integer members,
    @OpenApiDescription("The number of topics in which the group has offsets")
        @Nullable Integer topics,
    @OpenApiDescription("In records; null if the group has no offsets or assigned partitions")
        @Nullable Long lag,
    @OpenApiDescription("Records per second, between the last two history samples")
        @Nullable Double consumeRate) {}
