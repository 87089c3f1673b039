package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.net.SlowTasks;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Threads for requests that compute for long. They are neither event loops nor the threads of TLS
 * handshakes and logins, so such a request delays only others of its kind. Connections stop reading
 * while they have many requests outstanding, which bounds the queue.
 */
public final class BulkWork {
  private static final Logger log = LoggerFactory.getLogger(BulkWork.class);

  /** From so many entries on, a request would hold up the other connections of its event loop. */
  private static final int MANY_ENTRIES = 100;

  private BulkWork() {}

  /** The pool. Its threads start with the first task and end when they are idle. */
  public static Executor executor() {
    return SlowTasks.bulk();
  }

  /** Runs the work of a request: in the pool if it has many entries, else at once. */
  static void run(long entries, RequestContext context, Answer<?> answer, Runnable work) {
    if (entries < MANY_ENTRIES) {
      work.run();
      return;
    }
    executor()
        .execute(
            () -> {
              try {
                work.run();
              } catch (RuntimeException bug) {
                log.error("handler failed request=[{}]", context, bug);
                answer.close("handler failed");
              }
            });
  }
}
