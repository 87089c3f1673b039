package io.castellan.server.config;

import java.util.Map;

/**
 * The time limits of an outgoing Kafka connection. Brokers and clients have the same keys for them.
 *
 * @param setupMs for the first attempt to connect
 * @param maxSetupMs up to which that limit doubles with each attempt that exceeds it (KIP-601)
 * @param requestMs for a response, including the time to connect
 * @param idleMs after which an unused connection is closed
 */
public record ConnectionTimeouts(int setupMs, int maxSetupMs, int requestMs, long idleMs) {
  private static final String SETUP = "socket.connection.setup.timeout.ms";
  private static final String MAX_SETUP = "socket.connection.setup.timeout.max.ms";
  private static final String REQUEST = "request.timeout.ms";
  private static final String IDLE = "connections.max.idle.ms";

  private static final ConnectionTimeouts BROKER =
      new ConnectionTimeouts(10_000, 10_000, 30_000, 600_000);

  /** Returns a client's defaults, with the idle time of Apache Kafka's admin client. */
  public static ConnectionTimeouts of(int setupMs, int requestMs) {
    return new ConnectionTimeouts(setupMs, setupMs, requestMs, 300_000);
  }

  /** Returns the limits of a broker's connections to other nodes. */
  public static ConnectionTimeouts ofBroker(Settings settings) {
    return BROKER.with(settings.originals());
  }

  /**
   * Returns those limits for connections that have a key of their own for the request timeout.
   * Apache Kafka documents that key, but applies {@code request.timeout.ms}. So either has effect,
   * and the lower one if both are set.
   */
  public static ConnectionTimeouts ofBroker(Settings settings, String requestKey) {
    ConnectionTimeouts general = ofBroker(settings);
    int ownMs = positive(settings.originals(), requestKey, general.requestMs);
    return settings.isSet(REQUEST) ? general.waitingAtMost(ownMs) : general.withRequestMs(ownMs);
  }

  /**
   * Returns these limits with the keys of a client config applied. The setup timeout grows only if
   * its maximum is set, because a longer attempt is slower to notice that the network is back.
   *
   * @throws ConfigException if a value is not a number
   */
  public ConnectionTimeouts with(Map<String, String> keys) {
    int setup = positive(keys, SETUP, setupMs);
    long idle = number(keys, IDLE, idleMs);
    return new ConnectionTimeouts(
        setup,
        positive(keys, MAX_SETUP, maxSetupMs == setupMs ? setup : maxSetupMs),
        positive(keys, REQUEST, requestMs),
        idle > 0 ? idle : Long.MAX_VALUE);
  }

  /** Throws what {@link #with} would, while the caller can still name the source of the keys. */
  public static void check(Map<String, String> keys) {
    var _ = BROKER.with(keys);
  }

  public ConnectionTimeouts withRequestMs(int ms) {
    return new ConnectionTimeouts(setupMs, maxSetupMs, ms, idleMs);
  }

  /** Returns these limits for requests whose response is of no use after the given time. */
  public ConnectionTimeouts waitingAtMost(int ms) {
    return withRequestMs(Math.min(requestMs, ms));
  }

  /** Returns the limit of an attempt to connect, after that many in a row have timed out. */
  public int connectMs(int timedOut) {
    long doubledMs = (long) setupMs << Math.min(timedOut, Integer.SIZE - 1);
    return (int) Math.min(doubledMs, Math.min(maxSetupMs, requestMs));
  }

  private static int positive(Map<String, String> keys, String key, int otherwise) {
    long value = number(keys, key, otherwise);
    return value > 0 ? (int) Math.min(value, Integer.MAX_VALUE) : otherwise;
  }

  private static long number(Map<String, String> keys, String key, long otherwise) {
    String text = keys.getOrDefault(key, "");
    return text.isBlank() ? otherwise : (Long) ValueType.LONG.parse(key, text);
  }
}
