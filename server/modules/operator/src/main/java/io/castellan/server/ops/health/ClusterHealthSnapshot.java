package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.health.PeerReports;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster at one moment, as far as one user may see it.
 *
 * @param kafka null if the console has no Kafka cluster, or if no broker responded
 * @param kafkaFailure why no broker responded, or null
 * @param ensemble null if the ensemble is not known or the user may not see it
 * @param voterReports of the ensemble's members
 * @param state the nodes whose state budget is known
 * @param mayDescribeCluster whether the user has Describe permission on the cluster
 */
public record ClusterHealthSnapshot(
    @Nullable KafkaState kafka,
    @Nullable String kafkaFailure,
    @Nullable EnsembleHealth ensemble,
    PeerReports voterReports,
    List<StateUsage> state,
    boolean mayDescribeCluster,
    List<SkippedHealthCheck> skipped) {

  /**
   * The state of a Kafka cluster.
   *
   * @param controllerId the active controller; null if there is none or the user cannot find out
   * @param cutOff the fenced brokers that are running, but do not reach the controller
   * @param minIsr the {@code min.insync.replicas} of the topics that have under-replicated
   *     partitions
   * @param lags null if lag is not known
   * @param tieringProblems why tiered storage fails, by node; only this node's is known
   */
  public record KafkaState(
      Metadata.Response metadata,
      @Nullable Integer controllerId,
      List<BrokerHealth> brokers,
      CrossCheck crossCheck,
      PeerReports cutOff,
      MinIsrValues minIsr,
      List<HangingTransaction> hangingTransactions,
      @Nullable List<SampledGroupLag> lags,
      Map<String, String> tieringProblems) {

    /**
     * Returns a bootstrap server address for use in a suggested shell command. It is the address of
     * a reachable broker, or the placeholder HOST:PORT.
     */
    public String bootstrapServer() {
      for (BrokerHealth broker : brokers) {
        String address = broker.address();
        // A broker can advertise any text as its address, so skip addresses that would need shell
        // quoting.
        if (broker.status() == BrokerHealth.Status.UP
            && address != null
            && address.matches("[\\w.:\\[\\]-]+")) {
          return address;
        }
      }
      return "HOST:PORT";
    }
  }

  /**
   * Returns whether all health checks for this kind of problem ran. If a check was skipped, the
   * problem may still exist even though it is not reported.
   */
  public boolean isChecked(ClusterProblemKind kind) {
    return skipped.stream().noneMatch(check -> check.kinds().contains(kind));
  }
}
