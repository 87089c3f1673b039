package io.castellan.server.objectstore;

import java.io.IOException;

/** Limits the rate of an upload, and can cancel it. It is called on the uploading thread. */
@FunctionalInterface
public interface UploadThrottle {
  UploadThrottle NONE = bytes -> {};

  /** The most that is acquired at a time. */
  int BLOCK_BYTES = 256 * 1024;

  /**
   * Blocks until more bytes may be sent. Each byte of an object is acquired once, and the wait
   * counts against no deadline. A call with 0 only checks for cancellation, and must not block.
   *
   * @throws IOException to cancel the upload, which then cleans up and throws the same exception
   */
  void acquire(int bytes) throws IOException;
}
