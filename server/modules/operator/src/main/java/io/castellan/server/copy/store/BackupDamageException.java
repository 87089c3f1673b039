package io.castellan.server.copy.store;

import java.io.IOException;

/** An object is missing or has other bytes than were written. The store itself works. */
public final class BackupDamageException extends IOException {
  private static final long serialVersionUID = 1L;

  BackupDamageException(String message) {
    super(message);
  }
}
