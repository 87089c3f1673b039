package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.concurrent.Executor;

/**
 * Runs CPU-heavy requests on a separate thread pool. The pool is distinct from the event loops and
 * from the TLS and SASL threads, so such a request delays only other CPU-heavy requests. The pool's
 * queue cannot grow without limit, because the broker stops reading from a connection that has many
 * outstanding requests.
 */
public final class CpuHeavyRequestExecutor {

  /**
   * Requests with at least this many entries run on a separate thread pool, because they would
   * delay the other connections of their event loop.
   */
  private static final int OFFLOAD_MIN_ENTRIES = 100;

  private CpuHeavyRequestExecutor() {}

  /**
   * Returns the thread pool for CPU-heavy requests. Its threads start on demand and exit when idle.
   */
  public static Executor executor() {
    return BlockingTaskThreadPools.bulk();
  }

  /**
   * Runs the work of a request on the thread pool for CPU-heavy requests if the request has many
   * entries, and otherwise on the calling thread.
   */
  public static void run(
      long entries, RequestContext context, KafkaRequestResponder<?> responder, Runnable work) {
    if (entries < OFFLOAD_MIN_ENTRIES) {
      work.run();
      return;
    }
    executor()
        .execute(() -> {
          try {
            work.run();
          } catch (RuntimeException | StackOverflowError e) {
            responder.fail(context, e);
          }
        });
  }
}
