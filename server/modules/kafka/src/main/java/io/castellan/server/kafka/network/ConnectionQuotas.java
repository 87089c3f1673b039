package io.castellan.server.kafka.network;

import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.ThreadUtilizationSample;
import io.castellan.server.net.ConnectionAcceptThrottle;
import io.castellan.server.net.FileDescriptorBudget.Priority;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of connections per broker, listener and IP address, and the connection creation
 * rate. Thread-safe.
 *
 * <p>As in Apache Kafka, connections beyond {@code max.connections} or {@code
 * max.connection.creation.rate} wait in the accept backlog (KIP-402, KIP-612), and connections
 * beyond {@code max.connections.per.ip} are closed.
 */
public final class ConnectionQuotas {
  private static final Logger log = LoggerFactory.getLogger(ConnectionQuotas.class);

  /**
   * The longest idle time, in microseconds, that earns credit toward {@code
   * max.connection.creation.rate}. This limits the burst of connections accepted after an idle
   * period.
   */
  private static final long BURST_MICROS = 1_000_000;

  /**
   * The connection limits.
   *
   * @param maxConnections the limit across all listeners
   * @param maxPerIp the default limit per IP address
   * @param overrides the limits of specific IP addresses
   * @param creationRate new connections per second across all listeners
   * @param maxByListener additional per-listener connection limits
   * @param rateByListener additional per-listener creation rates
   * @param interBrokerListener the listener that is exempt from the broker-wide limits if there are
   *     other listeners, so that brokers can always reach each other; null for none
   */
  public record Config(
      int maxConnections,
      int maxPerIp,
      Map<InetAddress, Integer> overrides,
      int creationRate,
      Map<String, Integer> maxByListener,
      Map<String, Integer> rateByListener,
      @Nullable String interBrokerListener) {
    /** A config that limits neither the number of connections nor their creation rate. */
    public static final Config NONE =
        new Config(
            Integer.MAX_VALUE,
            Integer.MAX_VALUE,
            Map.of(),
            Integer.MAX_VALUE,
            Map.of(),
            Map.of(),
            null);
  }

  private final Clock clock;
  private final AtomicInteger total = new AtomicInteger();
  private final AtomicLong consumedUntilMicros = new AtomicLong(Long.MIN_VALUE);
  private final ConcurrentHashMap<InetAddress, Integer> perIp = new ConcurrentHashMap<>();
  private final List<ListenerGate> gates = new CopyOnWriteArrayList<>();
  private volatile Config config;

  public ConnectionQuotas(Config config, Clock clock) {
    this.config = config;
    this.clock = clock;
  }

  /**
   * Returns connection quotas that limit neither the number of connections nor their creation rate.
   */
  public static ConnectionQuotas none() {
    return new ConnectionQuotas(Config.NONE, Clock.SYSTEM);
  }

  /** Applies new limits. Existing connections stay open. */
  public void update(Config newConfig) {
    config = newConfig;
    gates.forEach(ListenerGate::resumeIfBelowLimit);
  }

  /**
   * Creates the throttle that decides when a listener may accept its next connection.
   *
   * @param resumeAccepting makes the listener accept again; called from any thread
   */
  public ConnectionAcceptThrottle newListenerGate(String listener, Runnable resumeAccepting) {
    ListenerGate gate = new ListenerGate(listener, resumeAccepting);
    gates.add(gate);
    return gate;
  }

  /**
   * Removes the accept throttle of a listener that has stopped accepting. The listener's open
   * connections still count toward the limits.
   */
  public void remove(ConnectionAcceptThrottle gate) {
    gates.remove(gate);
  }

  /**
   * Counts a connection against the per-IP limit until {@link #release}.
   *
   * @return null if the connection is admitted, otherwise the reason for rejecting it, in which
   *     case it is not counted
   */
  public @Nullable String tryAcquire(InetAddress address) {
    Config current = config;
    int limit = current.overrides.getOrDefault(address, current.maxPerIp);
    int ipCount = perIp.merge(address, 1, Integer::sum);
    if (ipCount > limit) {
      release(address);
      return "too many connections from this address ("
          + ipCount
          + ", max.connections.per.ip is "
          + limit
          + ")";
    }
    return null;
  }

  /** Releases a connection counted by {@link #tryAcquire}. */
  public void release(InetAddress address) {
    perIp.computeIfPresent(address, (ip, count) -> count == 1 ? null : count - 1);
  }

  public void declareMetrics(MetricRegistry registry) {
    registry
        .forEach(() -> gates, gate -> MetricLabels.of("listener", gate.listener))
        .timeShare(
            new MBeanNamePrefix("kafka.network", "Acceptor")
                .metric(
                    "AcceptorBlockedPercent",
                    "Share of the time since startup in which a connection limit kept the listener from accepting, from 0 to 1"),
            "blocked time",
            ListenerGate::blockedShare);
  }

  /** Returns the number of open connections. */
  public int total() {
    return total.get();
  }

  /**
   * Charges one new connection to a creation rate limit and returns how long the next connection
   * must wait.
   *
   * <p>Each connection adds {@code 1 / rate} seconds to the timestamp {@code consumedUntilMicros},
   * and the next connection must wait until that time. The timestamp may be at most {@link
   * #BURST_MICROS} in the past, which limits the burst after an idle period.
   */
  private static long recordAndGetDelayMs(
      AtomicLong consumedUntilMicros, int rate, long nowMicros) {
    if (rate == Integer.MAX_VALUE) {
      return 0;
    }
    long costMicros = 1_000_000L / Math.max(rate, 1);
    long consumedUntil =
        consumedUntilMicros.updateAndGet(
            before -> Math.max(before, nowMicros - BURST_MICROS) + costMicros);
    return Math.max(0, consumedUntil - nowMicros + 999) / 1000;
  }

  private final class ListenerGate implements ConnectionAcceptThrottle {
    private final String listener;
    private final Runnable resumeAccepting;
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong consumedUntilMicros = new AtomicLong(Long.MIN_VALUE);
    private volatile boolean paused;
    private final long startMs = clock.monotonicMs();

    // The time without accepting: the earlier pauses, and the start and end of the latest.
    private long blockedMs;
    private long blockedFromMs = startMs;
    private long blockedUntilMs = startMs;

    ListenerGate(String listener, Runnable resumeAccepting) {
      this.listener = listener;
      this.resumeAccepting = resumeAccepting;
    }

    @Override
    public long onAccepted(Channel connection) {
      count.incrementAndGet();
      total.incrementAndGet();
      connection.closeFuture().addListener(closeFuture -> onClosed());
      Config current = config;
      long nowMicros = clock.monotonicMs() * 1000;
      long waitMs =
          Math.max(
              isExempt(current)
                  ? 0
                  : recordAndGetDelayMs(
                      ConnectionQuotas.this.consumedUntilMicros, current.creationRate, nowMicros),
              recordAndGetDelayMs(
                  consumedUntilMicros,
                  current.rateByListener.getOrDefault(listener, Integer.MAX_VALUE),
                  nowMicros));
      if (!isFull()) {
        return block(waitMs);
      }
      block(UNTIL_OPENED);
      paused = true;
      // Check max.connections again. A connection that closed just before the paused flag was set
      // would not resume accepting.
      if (!isFull()) {
        paused = false;
        endBlock();
        return block(waitMs);
      }
      log.warn(
          "Reached max.connections, new connections wait until others close listener={}"
              + " listenerConnections={} totalConnections={}",
          listener,
          count.get(),
          total.get());
      return UNTIL_OPENED;
    }

    @Override
    public Priority priority() {
      return isExempt(config) ? Priority.INTER_BROKER : Priority.CLIENT;
    }

    private synchronized long block(long waitMs) {
      if (waitMs != 0) {
        endBlock();
        blockedMs += blockedUntilMs - blockedFromMs;
        blockedFromMs = clock.monotonicMs();
        blockedUntilMs = waitMs == UNTIL_OPENED ? Long.MAX_VALUE : blockedFromMs + waitMs;
      }
      return waitMs;
    }

    private synchronized void endBlock() {
      blockedUntilMs = Math.min(blockedUntilMs, clock.monotonicMs());
    }

    synchronized ThreadUtilizationSample blockedShare() {
      long nowMs = clock.monotonicMs();
      return new ThreadUtilizationSample(
          TimeUnit.MILLISECONDS.toNanos(
              blockedMs + Math.min(nowMs, blockedUntilMs) - blockedFromMs),
          TimeUnit.MILLISECONDS.toNanos(nowMs - startMs));
    }

    private boolean isFull() {
      Config current = config;
      return count.get() >= current.maxByListener.getOrDefault(listener, Integer.MAX_VALUE)
          || (total.get() >= current.maxConnections && !isExempt(current));
    }

    /**
     * Returns true if this is the inter-broker listener and there are other listeners. It is then
     * exempt from the broker-wide connection limits, so that clients cannot lock out other brokers
     * (KIP-402, KIP-612).
     */
    private boolean isExempt(Config current) {
      return gates.size() > 1 && listener.equals(current.interBrokerListener);
    }

    private void onClosed() {
      count.decrementAndGet();
      total.decrementAndGet();
      gates.forEach(ListenerGate::resumeIfBelowLimit);
    }

    private void resumeIfBelowLimit() {
      if (paused && !isFull()) {
        paused = false;
        endBlock();
        resumeAccepting.run();
      }
    }
  }
}
