package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * Registers a controller, replacing any earlier registration of its id.
 *
 * @param incarnationId a random id that changes with each start of the process
 */
@Versions(last = 0, flexibleSince = 0)
public record RegisterControllerRecord(
    int controllerId,
    Uuid incarnationId,
    boolean zkMigrationReady,
    List<ControllerEndpoint> endPoints,
    List<ControllerFeature> features)
    implements MetadataRecord {

  /**
   * The advertised address of a listener.
   *
   * @param securityProtocol 0 for PLAINTEXT, 1 for SSL, 2 for SASL_PLAINTEXT and 3 for SASL_SSL
   */
  public record ControllerEndpoint(
      String name, String host, @Uint16 int port, short securityProtocol) {}

  /** The levels of a feature that the controller supports. */
  public record ControllerFeature(
      String name, short minSupportedVersion, short maxSupportedVersion) {}
}
