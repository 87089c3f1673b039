package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs requests that read files on threads that may block on disk I/O, because a blocked event loop
 * would stall all of its connections. Thread-safe.
 */
public final class DiskReadExecutor {

  private final Executor executor;

  public DiskReadExecutor(Executor executor) {
    this.executor = executor;
  }

  /** Computes the response on a disk thread and sends it. */
  public <R extends Record> void respondAsync(
      RequestContext context, KafkaRequestResponder<R> responder, Supplier<R> work) {
    executor.execute(() -> {
      R response;
      try {
        response = work.get();
      } catch (RuntimeException e) {
        responder.fail(context, e);
        return;
      }
      responder.send(response);
    });
  }
}
