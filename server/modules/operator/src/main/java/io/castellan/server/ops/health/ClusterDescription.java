package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.brokers.BrokerLogDirectory;
import io.castellan.server.ops.brokers.BrokerVersion;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster at a glance, as far as the user may see it.
 *
 * @param controllerId the active controller, or null if there is none or it is not known
 * @param quorum null in ZooKeeper mode, without a leader, or without permission
 * @param hidden sentences on what the user may not see
 * @param failures sentences on what could not be read
 */
public record ClusterDescription(
    @Nullable String clusterId,
    Mode mode,
    @Nullable Integer controllerId,
    List<Broker> brokers,
    @Nullable QuorumHealth quorum,
    List<KraftStatus.Feature> features,
    Set<String> hidden,
    Set<String> failures) {

  /** Where the metadata is kept. */
  public enum Mode {
    KRAFT,
    ZOOKEEPER
  }

  /** A broker. Its leaders and replicas count only the topics that the user may describe. */
  public record Broker(
      int id,
      BrokerHealth.Status status,
      @Nullable String address,
      @Nullable String rack,
      @Nullable BrokerVersion version,
      int leaders,
      int replicas,
      List<BrokerLogDirectory> logDirs) {}

  /**
   * Asks only the brokers that respond to a short probe, so that a frozen one costs little time.
   */
  public static ClusterDescription fetch(KafkaClusterClient kafka) {
    Set<String> hidden = new LinkedHashSet<>();
    Set<String> failures = new LinkedHashSet<>();
    Metadata.Response metadata = kafka.allMetadata();
    ApiVersions.Response apis = kafka.apiVersions();
    boolean kraft = kafka.supports(ApiKey.DESCRIBE_QUORUM);
    var probe = new BrokerReachabilityProbe(kafka);
    probe.probe(metadata);
    List<BrokerHealth> states = probe.brokers(metadata);
    List<Integer> up = BrokerHealth.responding(states);
    Map<Integer, BrokerVersion> versions = BrokerVersion.fetch(kafka, up, hidden::add);
    LogDirUsage disks = LogDirUsage.fetch(kafka, up, null, failures::add);
    if (disks.byBroker().containsValue(List.of())) {
      hidden.add("Disk use needs Describe on the cluster.");
    }

    Integer controller = kraft || metadata.controllerId() < 0 ? null : metadata.controllerId();
    QuorumHealth quorum = null;
    try {
      if (kraft) {
        var fenced = MetadataQuorumProbe.fencedBrokers(kafka);
        states = fenced == null ? states : BrokerHealth.withFenced(states, fenced);
        quorum = new MetadataQuorumProbe(true).describe(kafka, up);
        controller = quorum == null ? null : quorum.leaderId();
      }
      if (controller == null) {
        failures.add("The cluster has no controller at the moment.");
      }
    } catch (OperationException e) {
      if (e.kind() == OperationException.Kind.FORBIDDEN) {
        hidden.add("The quorum needs Describe on the cluster.");
      } else {
        failures.add(e.getMessage());
      }
    }

    List<Broker> brokers = new ArrayList<>();
    for (BrokerHealth state : states) {
      int id = state.id();
      if (state.failure() != null) {
        failures.add("Broker " + id + " is unreachable. " + state.failure());
      }
      brokers.add(
          new Broker(
              id,
              state.status(),
              state.address(),
              state.rack(),
              versions.get(id),
              state.leaders(),
              state.replicas(),
              BrokerLogDirectory.of(disks, id)));
    }
    return new ClusterDescription(
        metadata.clusterId(),
        kraft ? Mode.KRAFT : Mode.ZOOKEEPER,
        controller,
        brokers,
        quorum,
        KraftStatus.features(apis),
        hidden,
        failures);
  }
}
