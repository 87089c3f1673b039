package io.castellan.server.storage;

/**
 * Thrown when a native library cannot be loaded. Only the operation that needs it fails; no data is
 * damaged.
 */
public final class NativeLibraryException extends StorageException {
  private static final long serialVersionUID = 1L;

  NativeLibraryException(String message) {
    super(message, null, null);
  }
}
