package io.castellan.server.ops.health;

import io.castellan.server.health.PeerReports;
import java.util.List;
import java.util.Map;

/**
 * What asking every broker adds to the metadata of one.
 *
 * @param reference the broker with the most current metadata, or -1
 * @param stale for each broker that lags behind it, an item in which it does
 * @param brokers the brokers' reports
 * @param voters the reports of the KRaft voters
 * @param failures the parts that failed
 */
public record CrossCheck(
    int reference,
    Map<Integer, String> stale,
    PeerReports brokers,
    PeerReports voters,
    List<SkippedHealthCheck> failures) {
  static final CrossCheck NONE =
      new CrossCheck(-1, Map.of(), PeerReports.NONE, PeerReports.NONE, List.of());
}
