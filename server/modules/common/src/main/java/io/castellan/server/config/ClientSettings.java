package io.castellan.server.config;

/**
 * Quotas and limits that apply to clients.
 *
 * @param quotaWindows the number of sample windows for client quotas
 * @param quotaWindowMs the length of each sample window
 * @param mutationWindows the number of sample windows for controller mutation quotas
 * @param mutationWindowMs the length of each controller mutation window
 * @param producerByteRate default produce quota per client id, in bytes per second; {@link
 *     Long#MAX_VALUE} for unlimited
 * @param consumerByteRate default fetch quota per client id, in the same form
 * @param telemetryMaxBytes maximum size of one telemetry push
 * @param describedPartitions maximum number of partitions in one DescribeTopicPartitions response
 *     (KIP-966)
 */
public record ClientSettings(
    int quotaWindows,
    long quotaWindowMs,
    int mutationWindows,
    long mutationWindowMs,
    long producerByteRate,
    long consumerByteRate,
    int telemetryMaxBytes,
    int describedPartitions) {
  private static final long SECOND_MS = 1000;

  static ClientSettings of(Settings settings) {
    return new ClientSettings(
        settings.getInt("quota.window.num"),
        settings.getInt("quota.window.size.seconds") * SECOND_MS,
        settings.getInt("controller.quota.window.num"),
        settings.getInt("controller.quota.window.size.seconds") * SECOND_MS,
        settings.getLong("quota.producer.default"),
        settings.getLong("quota.consumer.default"),
        settings.getInt("telemetry.max.bytes"),
        settings.getInt("max.request.partition.size.limit"));
  }
}
