package io.castellan.server.console.history;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.client.LogDirUsage;
import java.util.List;
import java.util.Map;

/**
 * The state of the cluster at one time, as the console's own Kafka user sees it.
 *
 * @param metadata the live brokers and all topics
 * @param logDirs empty if that user may not describe the cluster
 * @param lags the lag in records, by group and then by topic
 * @param warnings what is missing from this sample
 */
public record ClusterMetricSample(
    long timeMs,
    Metadata.Response metadata,
    LogDirUsage logDirs,
    Map<String, Map<String, Long>> lags,
    List<String> warnings) {}
