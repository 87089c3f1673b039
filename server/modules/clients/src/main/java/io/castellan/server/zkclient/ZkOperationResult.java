package io.castellan.server.zkclient;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiResult;
import org.jspecify.annotations.Nullable;

/**
 * The result of a ZooKeeper operation.
 *
 * <p>The client itself can report five errors. {@code CONNECTION_LOSS} means that the request was
 * sent and its outcome is unknown. {@code THROTTLED_OP} means that it was not sent because too many
 * requests are outstanding, and {@code MARSHALLING_ERROR} that it was too large to send. The other
 * two are {@code SESSION_EXPIRED} and {@code AUTH_FAILED}.
 *
 * @param error {@link KeeperError#OK}, or the error from the server or the client. For a multi, the
 *     error of the operation that failed
 * @param value the response, or null after an error. A failed multi still has its response
 */
public record ZkOperationResult<T>(KeeperError error, @Nullable T value) {

  /** Returns whether the operation succeeded. */
  public boolean isOk() {
    return error == KeeperError.OK;
  }

  /**
   * Returns the response to the ZooKeeper operation.
   *
   * @throws IllegalStateException if the operation failed without a response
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

  /**
   * Returns the result of a response whose reply header has no error. The error of a multi is in
   * its results instead: the operations before the failing one report 0, and those after it
   * RUNTIME_INCONSISTENCY.
   */
  static <T> ZkOperationResult<T> of(T response) {
    if (response instanceof Multi.Response multi) {
      for (MultiResult result : multi.results()) {
        if (result instanceof ErrorResult error && error.err() != KeeperError.OK.code()) {
          KeeperError known = KeeperError.fromCode(error.err());
          return new ZkOperationResult<>(
              known == null ? KeeperError.SYSTEM_ERROR : known, response);
        }
      }
    }
    return new ZkOperationResult<>(KeeperError.OK, response);
  }
}
