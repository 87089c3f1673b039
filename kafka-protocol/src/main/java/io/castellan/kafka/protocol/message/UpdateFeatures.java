package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Updates finalized feature levels.
 *
 * <p>API key 57, versions 0 to 2, flexible since version 0. Sent by admin clients.
 */
public final class UpdateFeatures {

  private UpdateFeatures() {}

  /**
   * The UpdateFeatures request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   * @param featureUpdates the features to change
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.UPDATE_FEATURES)
  public record Request(
      @Default("60000") int timeoutMs,
      List<FeatureUpdateKey> featureUpdates,
      @Since(1) boolean validateOnly) {

    /**
     * An update to one finalized feature.
     *
     * @param maxVersionLevel the highest level, inclusive
     * @param allowDowngrade whether the feature level may be lowered
     * @param upgradeType 1 upgrade, 2 safe downgrade, 3 unsafe downgrade
     */
    public record FeatureUpdateKey(
        String feature,
        short maxVersionLevel,
        @Until(1) boolean allowDowngrade,
        @Since(1) @Default("1") byte upgradeType) {}
  }

  /**
   * The UpdateFeatures response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param results one result per requested item
   */
  @Api(ApiKey.UPDATE_FEATURES)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Nullable String errorMessage,
      @Until(2) @Ignorable List<UpdatableFeatureResult> results) {

    /**
     * The result of updating one feature.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record UpdatableFeatureResult(
        String feature, short errorCode, @Nullable String errorMessage) {}
  }
}
