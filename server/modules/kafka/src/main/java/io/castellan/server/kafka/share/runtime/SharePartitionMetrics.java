package io.castellan.server.kafka.share.runtime;

import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.SharePartition;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** The metrics of the share partitions that this broker leads. Thread-safe. */
final class SharePartitionMetrics {
  /** The acknowledge types, from code 1 on. */
  private static final List<String> ACK_TYPES = List.of("Accept", "Release", "Reject", "Renew");

  /** Clients decide how many share partitions there are, and each has three MBeans. */
  private static final long MAX_REPORTED = Runtime.getRuntime().maxMemory() / (64 * 1024);

  /** The state of a loaded share partition. */
  record Sample(MetricLabels labels, SharePartition.Stats stats) {}

  private final List<LongAdder> acknowledged =
      Stream.generate(LongAdder::new).limit(ACK_TYPES.size()).toList();
  private final ConcurrentSummaryMetric loadMicros = new ConcurrentSummaryMetric();
  private volatile List<Sample> samples = List.of();

  void onAcknowledged(List<AcknowledgementBatch> batches) {
    for (AcknowledgementBatch batch : batches) {
      for (int i = 0; i < ACK_TYPES.size(); i++) {
        long records = batch.count((byte) (i + 1));
        if (records > 0) {
          acknowledged.get(i).add(records);
        }
      }
    }
  }

  void onLoaded(long nanos) {
    loadMicros.add(TimeUnit.NANOSECONDS.toMicros(nanos));
  }

  void update(Stream<Sample> loaded) {
    samples = loaded.limit(MAX_REPORTED).toList();
  }

  void declare(MetricRegistry registry) {
    MBeanNamePrefix groups = new MBeanNamePrefix("kafka.server", "ShareGroupMetrics");
    registry
        .forEach(() -> ACK_TYPES, type -> MetricLabels.of("ackType", type))
        .counter(
            groups.metric("RecordAcknowledgementsPerSec", "Records that members have acknowledged"),
            "records",
            type -> acknowledged.get(ACK_TYPES.indexOf(type)).sum());
    registry.histogram(
        groups.metric(
            "PartitionLoadTimeMs", "Time to read a share partition's state, in milliseconds"),
        loadMicros);

    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "SharePartitionMetrics");
    PerEntityMetrics<Sample> each = registry.forEachImmutable(() -> samples, Sample::labels);
    each.gauge(
        type.metric(
            "InFlightMessageCount",
            "Records from the start offset of a `group` in a `topic` and `partition` to the last one acquired"),
        sample -> sample.stats.inFlightRecords());
    each.gauge(
        type.metric("InFlightBatchCount", "The batches in which those records were acquired"),
        sample -> sample.stats.inFlightBatches());
    each.counter(
        type.metric(
            "AcquisitionLockTimeoutPerSec", "Records that were not acknowledged within their lock"),
        "records",
        sample -> sample.stats.expiredLocks());
  }
}
