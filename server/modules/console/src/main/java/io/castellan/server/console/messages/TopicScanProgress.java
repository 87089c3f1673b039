package io.castellan.server.console.messages;

import io.castellan.server.ops.OpenApiDescription;

/**
 * The progress of one console request that scans a topic. Progress is counted in offsets, not
 * records, so it includes transaction markers and gaps left by compaction.
 */
public record TopicScanProgress(
    @OpenApiDescription("The offsets that this request has passed") long scanned,
    @OpenApiDescription("The offsets that are left; continue with the cursor until this is 0")
        long remaining,
    @OpenApiDescription("The offsets that a live tail has skipped to catch up") long skipped,
    @OpenApiDescription("The offsets that are hidden until an open transaction ends")
        long unstable) {}
