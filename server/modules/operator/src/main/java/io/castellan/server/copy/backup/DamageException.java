package io.castellan.server.copy.backup;

import java.io.IOException;

/** An object is missing or has other bytes than were written. The store itself works. */
final class DamageException extends IOException {
  private static final long serialVersionUID = 1L;

  DamageException(String message) {
    super(message);
  }
}
