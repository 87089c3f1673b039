package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.FeatureRange;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A requested change to a finalized feature level (KIP-584).
 *
 * @param level the requested level; below 1 deletes the feature
 * @param upgradeType 1 for an upgrade, 2 for a safe downgrade, 3 for an unsafe downgrade
 */
public record FinalizedFeatureUpdate(String feature, int level, int upgradeType) {
  private static final int UPGRADE = 1;
  private static final int DOWNGRADE = 2;
  private static final int UNSAFE_DOWNGRADE = 3;

  /**
   * Reads an update from an UpdateFeatures request, whose version 0 has only a flag for downgrades.
   */
  public static FinalizedFeatureUpdate of(
      UpdateFeatures.Request.FeatureUpdateKey update, int version) {
    return new FinalizedFeatureUpdate(
        update.feature(),
        update.maxVersionLevel(),
        version > 0 ? update.upgradeType() : update.allowDowngrade() ? DOWNGRADE : UPGRADE);
  }

  /**
   * Validates the update, with Apache Kafka's error messages.
   *
   * @param currentLevel the finalized level, or null if there is none
   * @param brokers the feature levels that each live broker supports
   */
  public void validate(@Nullable Integer currentLevel, List<Map<String, FeatureRange>> brokers)
      throws InvalidAdminRequestException {
    if (feature.isEmpty()) {
      throw invalid("Feature name can not be empty.");
    }
    if (upgradeType < UPGRADE || upgradeType > UNSAFE_DOWNGRADE) {
      throw invalid("Received unknown upgrade type.");
    }
    Integer fixedLevel = ClusterFeatures.FIXED_LEVELS.get(feature);
    if (fixedLevel != null) {
      checkFixedLevel(fixedLevel);
      return;
    }
    if (level < 1) {
      checkRemoval(currentLevel);
    } else if (currentLevel != null) {
      checkDirection(currentLevel);
    }
    if (level >= 1) {
      checkSupport(brokers);
    }
  }

  /**
   * Validates an update of a feature whose level cannot be changed. A request for the current level
   * succeeds, as in Apache Kafka 4.x; any other level is rejected.
   */
  private void checkFixedLevel(int fixedLevel) throws InvalidAdminRequestException {
    if (level != fixedLevel) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_UPDATE_VERSION,
          "Invalid update version "
              + level
              + " for feature "
              + feature
              + ". Its level is fixed at "
              + fixedLevel
              + " on this cluster.");
    }
  }

  private void checkRemoval(@Nullable Integer currentLevel) throws InvalidAdminRequestException {
    if (upgradeType == UPGRADE) {
      throw invalid(
          "Can not provide maxVersionLevel: "
              + level
              + " less than 1 without setting the allowDowngrade flag to true in the request.");
    }
    if (currentLevel == null) {
      throw invalid("Can not delete non-existing finalized feature.");
    }
  }

  private void checkDirection(int currentLevel) throws InvalidAdminRequestException {
    if (level == currentLevel) {
      throw invalid(
          "Can not "
              + (upgradeType == UPGRADE ? "upgrade" : "downgrade")
              + " a finalized feature from existing maxVersionLevel:"
              + currentLevel
              + " to the same value.");
    }
    if (level < currentLevel && upgradeType == UPGRADE) {
      throw invalid(
          "Can not downgrade finalized feature from existing maxVersionLevel:"
              + currentLevel
              + " to provided maxVersionLevel:"
              + level
              + " without setting the allowDowngrade flag in the request.");
    }
    if (level > currentLevel && upgradeType != UPGRADE) {
      throw invalid(
          "When the allowDowngrade flag set in the request, the provided maxVersionLevel:"
              + level
              + " can not be greater than existing maxVersionLevel:"
              + currentLevel
              + ".");
    }
  }

  private void checkSupport(List<Map<String, FeatureRange>> brokers)
      throws InvalidAdminRequestException {
    if (ClusterFeatures.MAX_LEVELS.getOrDefault(feature, 0) < level) {
      throw invalid(
          "Could not apply finalized feature update because the provided feature is not"
              + " supported.");
    }
    for (Map<String, FeatureRange> broker : brokers) {
      FeatureRange levels = broker.get(feature);
      if (levels == null || levels.max() < level) {
        throw invalid(
            "Could not apply finalized feature update because brokers were found to have"
                + " incompatible versions for the feature.");
      }
    }
  }

  private static InvalidAdminRequestException invalid(String message) {
    return new InvalidAdminRequestException(ErrorCode.INVALID_REQUEST, message);
  }
}
