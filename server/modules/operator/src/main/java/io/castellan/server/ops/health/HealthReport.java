package io.castellan.server.ops.health;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link HealthCheck}.
 *
 * @param problems the most severe first
 * @param notChecked the checks that failed or were refused. With any, the status is not {@code
 *     HEALTHY}
 * @param notes what was excluded, or what these servers do not report
 */
public record HealthReport(
    HealthStatus status,
    String headline,
    @Nullable String clusterId,
    List<ClusterProblem> problems,
    List<SkippedHealthCheck> notChecked,
    List<String> notes,
    List<BrokerHealth> brokers,
    @Nullable EnsembleHealth ensemble,
    List<AmqpHealth.Node> amqpNodes) {
  public static HealthReport unknown(String reason) {
    return new HealthReport(
        HealthStatus.UNKNOWN,
        reason,
        null,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        null,
        List.of());
  }
}
