package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The metadata quorum, the fenced brokers and the features of a KRaft cluster. */
public record KraftStatus(
    @OpenApiDescription("Null while the quorum has no leader") @Nullable QuorumHealth quorum,
    @OpenApiDescription("Null before Kafka 4.0") @Nullable List<FencedBroker> fencedBrokers,
    List<Feature> features) {
  /** A broker that is registered, but that the controller keeps from serving. */
  public record FencedBroker(int id, String address, @Nullable String rack) {}

  /** A feature's level in the cluster, and the levels that the broker that responded supports. */
  public record Feature(
      String name,
      @OpenApiDescription("0 if the feature is off") int finalizedLevel,
      int minSupported,
      int maxSupported) {}

  static KraftStatus fetch(KafkaClusterClient kafka, MetadataQuorumProbe probe) {
    if (!kafka.supports(ApiKey.DESCRIBE_QUORUM)) {
      throw OperationException.unsupported(
          "This cluster keeps its metadata in ZooKeeper, so it has no metadata quorum.");
    }
    // These come first, because a DescribeQuorum without a leader holds up its connection.
    ApiVersions.Response versions = kafka.apiVersions();
    List<DescribeCluster.Response.Broker> fenced = MetadataQuorumProbe.fencedBrokers(kafka);
    Metadata.Response metadata = kafka.metadata(List.of());
    var reachability = new BrokerReachabilityProbe(kafka);
    reachability.probe(metadata);
    List<Integer> reachable = BrokerHealth.responding(reachability.brokers(metadata));
    return new KraftStatus(
        probe.describe(kafka, reachable),
        fenced == null
            ? null
            : fenced.stream()
                .map(broker ->
                    new FencedBroker(
                        broker.brokerId(),
                        new HostPort(broker.host(), broker.port()).toString(),
                        broker.rack()))
                .toList(),
        features(versions));
  }

  static List<Feature> features(ApiVersions.Response versions) {
    Map<String, Integer> levels = new HashMap<>();
    versions
        .finalizedFeatures()
        .forEach(feature -> levels.put(feature.name(), (int) feature.maxVersionLevel()));
    return versions.supportedFeatures().stream()
        .map(feature ->
            new Feature(
                feature.name(),
                levels.getOrDefault(feature.name(), 0),
                feature.minVersion(),
                feature.maxVersion()))
        .sorted(Comparator.comparing(Feature::name))
        .toList();
  }
}
