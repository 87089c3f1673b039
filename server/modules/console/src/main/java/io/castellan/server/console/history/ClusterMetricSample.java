package io.castellan.server.console.history;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.List;
import java.util.Map;

/**
 * The state of the cluster at one time, as the console's own Kafka user sees it.
 *
 * @param metadata the live brokers and all topics
 * @param logDirs empty if that user may not describe the cluster
 * @param lags the lag in records, by group and then by topic
 * @param consumeRates the records per second since the previous sample, by group and then by topic
 * @param lastActiveMs the time of the last sample in which a group had members or its offsets had
 *     moved; a group that was never seen so is missing
 * @param warnings what is missing from this sample
 */
public record ClusterMetricSample(
    long timeMs,
    Metadata.Response metadata,
    LogDirUsage logDirs,
    Map<String, Map<String, Long>> lags,
    Map<String, Map<String, Double>> consumeRates,
    Map<String, Long> lastActiveMs,
    List<String> warnings) {

  /** Returns how long a group has not been in use, or {@code Long.MAX_VALUE} if it never was. */
  public long idleMs(String group) {
    Long activeMs = lastActiveMs.get(group);
    return activeMs == null ? Long.MAX_VALUE : timeMs - activeMs;
  }
}
