package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the API versions and features that the broker supports. Allowed before authentication.
 *
 * <p>API key 18, versions 0 to 5, flexible since version 3. Sent by clients.
 */
public final class ApiVersions {

  private ApiVersions() {}

  /**
   * The ApiVersions request.
   *
   * @param clientSoftwareName the client library's name (KIP-511)
   * @param clientSoftwareVersion the client library's version (KIP-511)
   * @param clusterId the cluster id that the client expects, or null
   * @param nodeId the broker id that the client expects, or -1
   */
  @Api(ApiKey.API_VERSIONS)
  public record Request(
      @Since(3) @Ignorable String clientSoftwareName,
      @Since(3) @Ignorable String clientSoftwareVersion,
      @Since(5) @Ignorable @Default("null") @Nullable String clusterId,
      @Since(5) @Ignorable @Default("-1") int nodeId) {}

  /**
   * The ApiVersions response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param apiKeys the supported APIs
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param supportedFeatures the features that the broker supports (KIP-584)
   * @param finalizedFeaturesEpoch the version of the finalized features, or -1
   * @param finalizedFeatures the cluster-wide finalized features
   * @param zkMigrationReady whether a KRaft controller is ready to take over from ZooKeeper
   */
  @Api(ApiKey.API_VERSIONS)
  public record Response(
      short errorCode,
      List<ApiVersion> apiKeys,
      @Since(1) @Ignorable int throttleTimeMs,
      @Since(3) @Tag(0) @Ignorable List<SupportedFeatureKey> supportedFeatures,
      @Since(3) @Tag(1) @Ignorable @Default("-1") long finalizedFeaturesEpoch,
      @Since(3) @Tag(2) @Ignorable List<FinalizedFeatureKey> finalizedFeatures,
      @Since(3) @Tag(3) @Ignorable boolean zkMigrationReady) {

    /**
     * An API key and the range of versions that the broker supports for it.
     *
     * @param apiKey the numeric API key
     * @param minVersion the lowest version, inclusive
     * @param maxVersion the highest version, inclusive
     */
    public record ApiVersion(short apiKey, short minVersion, short maxVersion) {}

    /**
     * A feature that the broker supports, with its version range.
     *
     * @param minVersion the lowest level, inclusive
     * @param maxVersion the highest level, inclusive
     */
    public record SupportedFeatureKey(String name, short minVersion, short maxVersion) {}

    /**
     * A finalized cluster-wide feature, with its version levels.
     *
     * @param maxVersionLevel the highest level, inclusive
     * @param minVersionLevel the lowest level, inclusive
     */
    public record FinalizedFeatureKey(String name, short maxVersionLevel, short minVersionLevel) {}
  }
}
