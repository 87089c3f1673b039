package io.castellan.server.console.messages;

import io.castellan.server.console.web.Description;

/** How far one request has read. Offsets include transaction markers and compacted gaps. */
public record ScanProgress(
    @Description("The offsets that this request has passed") long scanned,
    @Description("The offsets that are left; continue with the cursor until this is 0")
        long remaining,
    @Description("The offsets that a live tail has skipped to catch up") long skipped,
    @Description("The offsets that are hidden until an open transaction ends") long unstable) {}
