package io.castellan.server.kafka.security.runtime;

import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up users' SCRAM credentials in the current cluster image. The credentials are loaded before
 * the listeners accept connections. Thread-safe.
 */
public final class ScramCredentialLookup {
  private static final Logger log = LoggerFactory.getLogger(ScramCredentialLookup.class);

  private volatile Function<String, Map<String, String>> userConfigs = user -> Map.of();

  public void setImageSource(Supplier<ClusterImage> source) {
    setUserConfigSource(user -> source.get().userConfigs().getOrDefault(user, Map.of()));
  }

  /**
   * Sets the function that looks up a user's config, which contains the user's SCRAM credentials.
   * It is used on nodes that have no cluster metadata image.
   */
  void setUserConfigSource(Function<String, Map<String, String>> source) {
    userConfigs = source;
  }

  /** Returns a function that finds a user's credential for one mechanism. */
  Function<String, @Nullable ScramCredential> forMechanism(ScramHash hash) {
    return user -> {
      String text = LegacyScramCredentials.effectiveConfig(user, userConfigs).get(hash.mechanism());
      try {
        return text == null ? null : ScramCredential.parse(text);
      } catch (IllegalArgumentException e) {
        log.error(
            "Invalid SCRAM credential in ZooKeeper; set it again with kafka-configs.sh user={}"
                + " reason={}",
            user,
            e.getMessage());
        return null;
      }
    };
  }
}
