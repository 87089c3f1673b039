package io.castellan.server.net;

import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Thread pools for blocking work that would otherwise stall all connections of an event loop. Each
 * kind of work has its own pool, so a hung DNS server, for example, does not delay SASL logins.
 * Threads start on demand and exit when idle, and tasks may run in any order. Each connection has
 * at most one task at a time, which bounds the queues.
 */
public final class BlockingTaskThreadPools {
  private static final int IDLE_MS = 10_000;

  /**
   * The idle timeout of pool threads when the server is embedded in another application. It is very
   * short, so that no threads linger in that application's JVM after the server has stopped.
   */
  private static final int EMBEDDED_IDLE_MS = 1;

  private static final Executor CPU_POOL =
      pool("slow-task", Math.max(2, Runtime.getRuntime().availableProcessors() / 2));
  private static final Executor DNS_POOL = pool("dns-lookup", 8);
  private static final Executor LOGIN_POOL = pool("sasl-login", 4);
  private static final Executor BULK_POOL = pool("kafka-bulk", 2);

  private BlockingTaskThreadPools() {}

  /**
   * Returns the pool for CPU work that takes milliseconds, such as TLS handshake signatures and
   * SCRAM hashing.
   */
  public static Executor cpu() {
    return CPU_POOL;
  }

  /** Returns the pool for DNS lookups. */
  public static Executor dns() {
    return DNS_POOL;
  }

  /** Returns the pool for this server's outgoing SASL logins, which may block on Kerberos. */
  public static Executor logins() {
    return LOGIN_POOL;
  }

  /**
   * Returns the pool for long-running Kafka requests, so that they do not delay handshakes and
   * logins.
   */
  public static Executor bulk() {
    return BULK_POOL;
  }

  /** Returns a new pool, which needs no shutdown. The caller must bound the tasks it queues. */
  public static Executor pool(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            EmbeddedModeFlag.isEnabled() ? EMBEDDED_IDLE_MS : IDLE_MS,
            TimeUnit.MILLISECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory(name, true));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
