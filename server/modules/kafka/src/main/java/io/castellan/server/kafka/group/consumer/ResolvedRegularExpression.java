package io.castellan.server.kafka.group.consumer;

import java.util.List;

/**
 * The topics that a subscribed regular expression resolved to.
 *
 * @param topics the sorted topic names
 * @param timeMs the time of the resolution
 */
record ResolvedRegularExpression(List<String> topics, long timeMs) {}
