package io.castellan.server.objectstore;

import java.io.IOException;

/** The store is available, and has no object with the key. */
public final class MissingObjectException extends IOException {
  private static final long serialVersionUID = 1L;

  public MissingObjectException(ObjectStore store, String key) {
    super("Cannot read " + key + " in " + store + ": the object does not exist");
  }
}
