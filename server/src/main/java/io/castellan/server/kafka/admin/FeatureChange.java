package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.znodes.BrokerZnode;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A requested change to a finalized feature level (KIP-584).
 *
 * @param level the requested level; below 1 deletes the feature
 * @param upgradeType 1 for an upgrade, 2 for a safe downgrade, 3 for an unsafe downgrade
 */
public record FeatureChange(String feature, int level, int direction) {
  private static final int UP = 1;
  private static final int UNSAFE_DOWN = 3;

  /**
   * Validates the update, with Apache Kafka's error messages.
   *
   * @param currentLevel the finalized level, or null if there is none
   * @param brokers the feature levels that each live broker supports
   */
  public void check(@Nullable Integer before, List<Map<String, BrokerZnode.Levels>> brokers)
      throws RefusedException {
    if (feature.isEmpty()) {
      throw invalid("Feature name can not be empty.");
    }
    if (direction < UP || direction > UNSAFE_DOWN) {
      throw invalid("Received unknown upgrade type.");
    }
    Integer always = ClusterFeatures.ALWAYS.get(feature);
    if (always != null) {
      checkIsAlways(always);
      return;
    }
    if (level < 1) {
      checkRemoval(before);
    } else if (before != null) {
      checkDirection(before);
    }
    if (level >= 1) {
      checkSupport(brokers);
    }
  }

  /** Accepts a request for the level that is already in effect, as Apache Kafka 4.x does. */
  private void checkIsAlways(int always) throws RefusedException {
    if (level != always) {
      throw new RefusedException(
          ErrorCode.INVALID_UPDATE_VERSION,
          "Invalid update version "
              + level
              + " for feature "
              + feature
              + ". Its level is fixed at "
              + always
              + " on this cluster.");
    }
  }

  private void checkRemoval(@Nullable Integer before) throws RefusedException {
    if (direction == UP) {
      throw invalid(
          "Can not provide maxVersionLevel: "
              + level
              + " less than 1 without setting the allowDowngrade flag to true in the request.");
    }
    if (before == null) {
      throw invalid("Can not delete non-existing finalized feature.");
    }
  }

  private void checkDirection(int before) throws RefusedException {
    if (level == before) {
      throw invalid(
          "Can not "
              + (direction == UP ? "upgrade" : "downgrade")
              + " a finalized feature from existing maxVersionLevel:"
              + before
              + " to the same value.");
    }
    if (level < before && direction == UP) {
      throw invalid(
          "Can not downgrade finalized feature from existing maxVersionLevel:"
              + before
              + " to provided maxVersionLevel:"
              + level
              + " without setting the allowDowngrade flag in the request.");
    }
    if (level > before && direction != UP) {
      throw invalid(
          "When the allowDowngrade flag set in the request, the provided maxVersionLevel:"
              + level
              + " can not be greater than existing maxVersionLevel:"
              + before
              + ".");
    }
  }

  private void checkSupport(List<Map<String, BrokerZnode.Levels>> brokers) throws RefusedException {
    if (ClusterFeatures.MAX_LEVELS.getOrDefault(feature, 0) < level) {
      throw invalid(
          "Could not apply finalized feature update because the provided feature is not"
              + " supported.");
    }
    for (Map<String, BrokerZnode.Levels> broker : brokers) {
      BrokerZnode.Levels levels = broker.get(feature);
      if (levels == null || levels.max() < level) {
        throw invalid(
            "Could not apply finalized feature update because brokers were found to have"
                + " incompatible versions for the feature.");
      }
    }
  }

  private static RefusedException invalid(String why) {
    return new RefusedException(ErrorCode.INVALID_REQUEST, why);
  }
}
