package io.castellan.server.kafka;

import io.castellan.server.lane.Clock;
import io.castellan.server.net.AcceptGate;
import io.castellan.server.net.DescriptorBudget.Priority;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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
public final class ConnectionLimits {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLimits.class);

  /** After an idle period, this much time's worth of the rate may be used at once. */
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
  public record Settings(
      int maxConnections,
      int maxPerIp,
      Map<InetAddress, Integer> overrides,
      int creationRate,
      Map<String, Integer> maxByListener,
      Map<String, Integer> rateByListener,
      @Nullable String brokersListener) {
    /** A config without limits. */
    public static final Settings NONE =
        new Settings(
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
  private final AtomicLong paidUntilMicros = new AtomicLong(Long.MIN_VALUE);
  private final ConcurrentHashMap<InetAddress, Integer> perIp = new ConcurrentHashMap<>();
  private final List<Door> doors = new CopyOnWriteArrayList<>();
  private volatile Settings settings;

  public ConnectionLimits(Settings settings, Clock clock) {
    this.settings = settings;
    this.clock = clock;
  }

  /** Returns an instance without limits. */
  public static ConnectionLimits none() {
    return new ConnectionLimits(Settings.NONE, Clock.SYSTEM);
  }

  /** Applies new limits. Existing connections stay open. */
  public void update(Settings changed) {
    settings = changed;
    doors.forEach(Door::openIfThereIsRoom);
  }

  /**
   * Creates the accept gate for a listener.
   *
   * @param resumeAccepting makes the listener accept again; called from any thread
   */
  public AcceptGate door(String listener, Runnable open) {
    Door door = new Door(listener, open);
    doors.add(door);
    return door;
  }

  /** Removes the gate of a listener that stopped accepting. Its open connections still count. */
  public void remove(AcceptGate door) {
    doors.remove(door);
  }

  /**
   * Counts a connection against the per-IP limit until {@link #release}.
   *
   * @return null if the connection is admitted, otherwise the reason for rejecting it, in which
   *     case it is not counted
   */
  public @Nullable String tryAcquire(InetAddress address) {
    Settings now = settings;
    int limit = now.overrides.getOrDefault(address, now.maxPerIp);
    int fromHere = perIp.merge(address, 1, Integer::sum);
    if (fromHere > limit) {
      release(address);
      return "too many connections from this address ("
          + fromHere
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

  /** Returns the number of open connections. */
  public int total() {
    return total.get();
  }

  /**
   * Records one connection against a rate and returns how long the next one must wait. The state is
   * the time up to which the rate has been consumed, which is at most {@link #BURST_MICROS} in the
   * past.
   */
  private static long waitMs(AtomicLong paidUntilMicros, int rate, long nowMicros) {
    if (rate == Integer.MAX_VALUE) {
      return 0;
    }
    long costMicros = 1_000_000L / Math.max(rate, 1);
    long paid =
        paidUntilMicros.updateAndGet(
            before -> Math.max(before, nowMicros - BURST_MICROS) + costMicros);
    return Math.max(0, paid - nowMicros + 999) / 1000;
  }

  private final class Door implements AcceptGate {
    private final String listener;
    private final Runnable open;
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong paidUntilMicros = new AtomicLong(Long.MIN_VALUE);
    private volatile boolean closed;

    Door(String listener, Runnable open) {
      this.listener = listener;
      this.open = open;
    }

    @Override
    public long onAccepted(Channel connection) {
      count.incrementAndGet();
      total.incrementAndGet();
      connection.closeFuture().addListener(gone -> onClosed());
      Settings now = settings;
      long nowMicros = clock.monotonicMs() * 1000;
      long waitMs =
          Math.max(
              isExempt(now)
                  ? 0
                  : waitMs(ConnectionLimits.this.paidUntilMicros, now.creationRate, nowMicros),
              waitMs(
                  paidUntilMicros,
                  now.rateByListener.getOrDefault(listener, Integer.MAX_VALUE),
                  nowMicros));
      if (!isFull()) {
        return waitMs;
      }
      closed = true;
      // Check again: a connection may have closed before the paused flag was set.
      if (!isFull()) {
        closed = false;
        return waitMs;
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
      return isExempt(settings) ? Priority.INTER_BROKER : Priority.CLIENT;
    }

    private boolean isFull() {
      Settings now = settings;
      return count.get() >= now.maxByListener.getOrDefault(listener, Integer.MAX_VALUE)
          || (total.get() >= now.maxConnections && !isExempt(now));
    }

    /**
     * Exempts the inter-broker listener, so that clients at the broker-wide limits cannot lock out
     * other brokers (KIP-402, KIP-612).
     */
    private boolean isExempt(Settings now) {
      return doors.size() > 1 && listener.equals(now.brokersListener);
    }

    private void onClosed() {
      count.decrementAndGet();
      total.decrementAndGet();
      doors.forEach(Door::openIfThereIsRoom);
    }

    private void openIfThereIsRoom() {
      if (closed && !isFull()) {
        closed = false;
        open.run();
      }
    }
  }
}
