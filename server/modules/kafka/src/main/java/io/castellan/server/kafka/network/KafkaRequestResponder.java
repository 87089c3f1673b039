package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.LoggerFactory;

/**
 * Completes one Kafka request. Call exactly one method, once, from any thread. Later calls are
 * ignored and release the buffers of their response.
 *
 * <p>Completing the request releases its frame.
 *
 * @param <R> the response record
 */
public interface KafkaRequestResponder<R extends Record> {

  /** Sends the response. The connection takes ownership of its buffers and file regions. */
  void send(R response);

  /** Sends the response and closes the connection once it is written. */
  void sendAndClose(R response);

  /** Completes the request without a response, as for a Produce request with acks=0. */
  void sendNoResponse();

  /**
   * Closes the connection without a response, after earlier responses have been sent.
   *
   * @param reason the reason to log
   */
  void close(String reason);

  /**
   * Fails the whole request with one error, or closes the connection if the response has no place
   * for it.
   */
  default void sendError(ErrorCode error) {
    close("the request failed with " + error);
  }

  /**
   * Logs a handler's unexpected exception, and fails the request with {@code UNKNOWN_SERVER_ERROR}.
   * That is final, so the connection is closed instead where the request must be repeated: a
   * controller's command, a transaction's marker, and any request that met a stopping thread or a
   * passing fault of the storage.
   */
  default void fail(RequestContext context, Throwable cause) {
    LoggerFactory.getLogger(KafkaRequestResponder.class)
        .error("Unexpected error while handling a Kafka request request=[{}]", context, cause);
    if (KafkaResourceLimits.isControlPlane(context.api())
        || context.api() == ApiKey.WRITE_TXN_MARKERS
        || cause instanceof RejectedExecutionException
        || (cause instanceof StorageException storage && storage.isRetriable())) {
      close("the request failed, and must be repeated");
    } else {
      sendError(ErrorCode.UNKNOWN_SERVER_ERROR);
    }
  }

  /**
   * Rejects a request that exceeds one of the {@link KafkaResourceLimits}. Sends an error if the
   * response has a place for it, and otherwise closes the connection.
   *
   * @param reason names the limit and a remedy
   */
  default void reject(String reason) {
    close(reason);
  }
}
