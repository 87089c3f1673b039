package io.castellan.server.kafka.tier.layout;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The store returned bytes that are not what was uploaded. */
final class DamageException extends IOException {
  private static final long serialVersionUID = 1L;

  DamageException(String key, @Nullable String problem) {
    super("The remote object " + key + " is damaged: " + problem);
  }
}
