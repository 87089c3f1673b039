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

  private volatile @Nullable Supplier<ClusterImage> image;

  public void setImageSource(Supplier<ClusterImage> source) {
    image = source;
  }

  /** Returns a function that finds a user's credential for one mechanism. */
  Function<String, @Nullable ScramCredential> forMechanism(ScramHash hash) {
    return user -> {
      Supplier<ClusterImage> source = image;
      Map<String, String> config =
          source == null ? Map.of() : source.get().userConfigs().getOrDefault(user, Map.of());
      String text = config.get(hash.mechanism());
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
