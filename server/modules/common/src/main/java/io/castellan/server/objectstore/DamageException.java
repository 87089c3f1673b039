package io.castellan.server.objectstore;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The store returned bytes that are not what was uploaded. */
public final class DamageException extends IOException {
  private static final long serialVersionUID = 1L;

  public DamageException(String key, @Nullable String problem) {
    super("The remote object " + key + " is damaged: " + problem);
  }
}
