package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.metrics.GroupCounts;
import io.castellan.server.kafka.metrics.GroupReport;
import io.castellan.server.metrics.SummaryReading;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The MBeans of this broker's group and transaction coordinators. All suppliers must be
 * thread-safe.
 *
 * @param groups supplies reports on the groups
 * @param groupCounts the offset and rebalance counters
 * @param groupLoads the load times of group coordinator partitions in milliseconds
 * @param transactionLoads the load times of transaction coordinator partitions in milliseconds
 * @param verifications the latency of transaction verifications in microseconds
 * @param failedVerifications the number of verifications that failed
 */
public record CoordinatorView(
    GroupReport.Source groups,
    GroupCounts groupCounts,
    Supplier<SummaryReading> groupLoads,
    Supplier<SummaryReading> transactionLoads,
    Supplier<SummaryReading> verifications,
    LongSupplier failedVerifications) {
  private static final String GROUPS = "kafka.server:type=group-coordinator-metrics";
  private static final String VERIFICATIONS =
      "kafka.server:type=AddPartitionsToTxnManager,name=Verification";
  private static final String TRANSACTIONS = "kafka.server:type=transaction-coordinator-metrics";

  void addTo(BrokerBeans beans) {
    beans.add(
        GROUPS,
        () -> {
          Map<String, Supplier<Object>> values = loads(groupLoads);
          count(beans, values, "offset-commit", groupCounts::committed);
          count(beans, values, "offset-expiration", groupCounts::expired);
          count(beans, values, "offset-deletion", groupCounts::deleted);
          count(beans, values, "group-completed-rebalance", groupCounts::rebalances);
          return MetricBean.of(values);
        });
    beans.add(TRANSACTIONS, () -> MetricBean.of(loads(transactionLoads)));
    beans.add(VERIFICATIONS + "TimeMs", () -> MetricBean.millis(verifications));
    beans.meter(VERIFICATIONS + "FailureRate", "failures", failedVerifications);
  }

  private static Map<String, Supplier<Object>> loads(Supplier<SummaryReading> loads) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put("partition-load-time-max", () -> (double) loads.get().max());
    values.put("partition-load-time-avg", () -> loads.get().mean());
    return values;
  }

  private static void count(
      BrokerBeans beans, Map<String, Supplier<Object>> values, String what, LongSupplier count) {
    Meter meter = beans.ticked(GROUPS + "," + what, count);
    values.put(what + "-rate", meter::oneMinuteRate);
    values.put(what + "-count", () -> (double) meter.count());
  }
}
