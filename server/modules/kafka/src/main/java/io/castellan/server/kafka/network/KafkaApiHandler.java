package io.castellan.server.kafka.network;

import io.castellan.server.metrics.MetricRegistry;

/**
 * Handles the requests of one Kafka API. One instance serves all connections, so it holds no
 * per-request state. It is called on the connection's event loop and must not block. It may respond
 * immediately, or later from any thread.
 *
 * <p>An exception from a handler is a bug: it is logged, and the request fails with {@code
 * UNKNOWN_SERVER_ERROR}.
 *
 * @param <Q> the request record
 * @param <R> the response record
 */
public interface KafkaApiHandler<Q extends Record, R extends Record> {

  /**
   * Handles one request.
   *
   * @param request the request, whose buffers stay valid until the responder is completed
   * @param responder must be completed exactly once
   */
  void handle(RequestContext context, Q request, KafkaRequestResponder<R> responder);

  /** Declares the metrics that this handler keeps in addition to those of every API. */
  default void declareMetrics(MetricRegistry metrics) {}
}
