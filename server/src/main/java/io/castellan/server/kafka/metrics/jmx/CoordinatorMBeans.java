package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.metrics.GroupCoordinatorCounters;
import io.castellan.server.kafka.metrics.GroupMetricsSnapshot;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The MBeans of this broker's group and transaction coordinators. All suppliers must be
 * thread-safe.
 *
 * @param groups supplies snapshots of the groups
 * @param groupCounts the offset and rebalance counters
 * @param groupLoads the load times of group coordinator partitions in milliseconds
 * @param transactionLoads the load times of transaction coordinator partitions in milliseconds
 * @param verifications the latency of transaction verifications in microseconds
 * @param failedVerifications the number of verifications that failed
 */
public record CoordinatorMBeans(
    GroupMetricsSnapshot.Source groups,
    GroupCoordinatorCounters groupCounts,
    Supplier<SummaryMetricSnapshot> groupLoads,
    Supplier<SummaryMetricSnapshot> transactionLoads,
    Supplier<SummaryMetricSnapshot> verifications,
    LongSupplier failedVerifications) {
  private static final String GROUPS = "kafka.server:type=group-coordinator-metrics";
  private static final String VERIFICATIONS =
      "kafka.server:type=AddPartitionsToTxnManager,name=Verification";
  private static final String TRANSACTIONS = "kafka.server:type=transaction-coordinator-metrics";

  void addTo(BrokerMBeanManager beans) {
    beans.add(
        GROUPS,
        () -> {
          Map<String, Supplier<Object>> values = loadTimeAttributes(groupLoads);
          addMeterAttributes(beans, values, "offset-commit", groupCounts::committed);
          addMeterAttributes(beans, values, "offset-expiration", groupCounts::expired);
          addMeterAttributes(beans, values, "offset-deletion", groupCounts::deleted);
          addMeterAttributes(beans, values, "group-completed-rebalance", groupCounts::rebalances);
          return KafkaMetricMBean.of(values);
        });
    beans.add(TRANSACTIONS, () -> KafkaMetricMBean.of(loadTimeAttributes(transactionLoads)));
    beans.add(VERIFICATIONS + "TimeMs", () -> KafkaMetricMBean.histogramMs(verifications));
    beans.meter(VERIFICATIONS + "FailureRate", "failures", failedVerifications);
  }

  private static Map<String, Supplier<Object>> loadTimeAttributes(
      Supplier<SummaryMetricSnapshot> loads) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put("partition-load-time-max", () -> (double) loads.get().max());
    values.put("partition-load-time-avg", () -> loads.get().mean());
    return values;
  }

  private static void addMeterAttributes(
      BrokerMBeanManager beans,
      Map<String, Supplier<Object>> values,
      String prefix,
      LongSupplier count) {
    EwmaMeter meter = beans.newMeter(GROUPS + "," + prefix, count);
    values.put(prefix + "-rate", meter::oneMinuteRate);
    values.put(prefix + "-count", () -> (double) meter.count());
  }
}
