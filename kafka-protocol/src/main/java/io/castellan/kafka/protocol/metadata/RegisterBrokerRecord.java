package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers a broker, replacing any earlier registration of its id.
 *
 * @param incarnationId a random id that changes with each start of the process
 */
@Versions(last = 4, flexibleSince = 0)
public record RegisterBrokerRecord(
    int brokerId,
    @Since(2) boolean isMigratingZkBroker,
    Uuid incarnationId,
    long brokerEpoch,
    List<BrokerEndpoint> endPoints,
    List<BrokerFeature> features,
    @Nullable String rack,
    @Default("true") boolean fenced,
    @Since(1) boolean inControlledShutdown,
    @Since(3) @Tag(0) List<Uuid> logDirs,
    @Since(4) @Tag(1) @Default("null") @Nullable List<Uuid> cordonedLogDirs)
    implements MetadataRecord {

  /**
   * The advertised address of a listener.
   *
   * @param securityProtocol 0 for PLAINTEXT, 1 for SSL, 2 for SASL_PLAINTEXT and 3 for SASL_SSL
   */
  public record BrokerEndpoint(
      String name, String host, @Uint16 int port, short securityProtocol) {}

  /** The levels of a feature that the broker supports. */
  public record BrokerFeature(String name, short minSupportedVersion, short maxSupportedVersion) {}
}
