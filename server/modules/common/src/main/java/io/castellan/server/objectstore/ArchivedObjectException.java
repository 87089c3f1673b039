package io.castellan.server.objectstore;

import java.io.IOException;

/** The object is in an archive class, from which it must be retrieved before it can be read. */
public final class ArchivedObjectException extends IOException {
  private static final long serialVersionUID = 1L;

  public ArchivedObjectException(String message) {
    super(message);
  }
}
