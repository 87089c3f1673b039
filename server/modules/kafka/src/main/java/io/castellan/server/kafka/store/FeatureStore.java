package io.castellan.server.kafka.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Updates the cluster's finalized features. Thread-safe; callbacks run on the controller lane. */
public interface FeatureStore {
  /**
   * Reads the supported feature levels of all live brokers.
   *
   * @param done receives one map of feature ranges per broker, which is empty if its registration
   *     cannot be parsed, or null if the brokers cannot be listed
   */
  void readSupportedFeatures(Consumer<@Nullable List<Map<String, FeatureRange>>> done);

  /**
   * Writes the finalized features unless they have changed since they were read.
   *
   * @param expected the features that the update is based on
   * @param done receives {@code NONE}, {@code INVALID_UPDATE_VERSION} or {@code REQUEST_TIMED_OUT}
   */
  void set(FinalizedFeatures expected, Map<String, Integer> levels, Consumer<ErrorCode> done);
}
