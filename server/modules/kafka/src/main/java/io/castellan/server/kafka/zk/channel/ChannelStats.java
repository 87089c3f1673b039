package io.castellan.server.kafka.zk.channel;

import io.castellan.server.metrics.ReadOnlyHistogram;

/** The state of the controller's queue for one broker, and how long its requests have waited. */
public record ChannelStats(int brokerId, int queueSize, ReadOnlyHistogram queueMicros) {}
