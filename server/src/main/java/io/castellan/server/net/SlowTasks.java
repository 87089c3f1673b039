package io.castellan.server.net;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Threads for what would hold up all connections of an event loop. There is a pool for each thing
 * that may be slow, so that a service that does not answer delays only those who need it. Threads
 * begin with the first task and end when there is none for a while; tasks do not keep their order.
 * What waits is bounded by the number of connections, each of which has one task at a time.
 */
public final class SlowTasks {
  private static final int IDLE_SECONDS = 10;
  private static final Executor COMPUTING =
      pool("slow-task", Math.max(2, Runtime.getRuntime().availableProcessors() / 2));
  private static final Executor NAMES = pool("names", 8);
  private static final Executor LOGINS = pool("logins", 4);
  private static final Executor BULK = pool("kafka-bulk", 2);

  private SlowTasks() {}

  /** For what computes for milliseconds: the signatures of TLS handshakes, the rounds of SCRAM. */
  public static Executor executor() {
    return COMPUTING;
  }

  /** For what waits for the name service. */
  public static Executor names() {
    return NAMES;
  }

  /** For this server's logins at others, which may wait for Kerberos. */
  public static Executor logins() {
    return LOGINS;
  }

  /** For Kafka requests that compute for long, so that they do not delay handshakes and logins. */
  public static Executor bulk() {
    return BULK;
  }

  private static Executor pool(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory(name, true));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
