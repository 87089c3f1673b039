package io.castellan.server.zkclient;

import io.castellan.zk.protocol.KeeperError;
import org.jspecify.annotations.Nullable;

/**
 * The result of a ZooKeeper operation.
 *
 * @param error {@link KeeperError#OK}, the server's error, or one of {@code CONNECTION_LOSS} (sent,
 *     outcome unknown), {@code SESSION_EXPIRED}, {@code AUTH_FAILED}, {@code THROTTLED_OP} (too
 *     many outstanding, not sent) and {@code MARSHALLING_ERROR} (too large, not sent). For a multi,
 *     the error of the operation that failed
 * @param value the response; null after an error, except for a failed multi, whose results it holds
 */
public record ZkOperationResult<T>(KeeperError error, @Nullable T value) {

  /** Returns whether the operation succeeded. */
  public boolean isOk() {
    return error == KeeperError.OK;
  }

  /**
   * Returns the response.
   *
   * @throws IllegalStateException if there is none
   */
  public T get() {
    if (value == null) {
      throw new IllegalStateException(
          "The ZooKeeper operation failed with " + error + " and has no response");
    }
    return value;
  }

  static <T> ZkOperationResult<T> failed(KeeperError error) {
    return new ZkOperationResult<>(error, null);
  }
}
