package io.castellan.server.config;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Socket options and connection limits for Kafka clients.
 *
 * @param sendBufferBytes SO_SNDBUF; -1 for the OS default, which also applies if the key is not set
 * @param receiveBufferBytes SO_RCVBUF; -1 for the OS default
 * @param requestMaxBytes maximum request size
 * @param backlog the listen backlog; -1 for the OS default
 * @param eventLoops the number of network threads
 * @param maxIdleMs idle time after which a connection is closed; negative for never
 * @param maxConnections maximum number of connections to the broker
 * @param maxConnectionsPerIp maximum number of connections from one address
 * @param maxConnectionsByHost overrides of the per-address limit, by host name or address
 * @param connectionRate maximum number of connections accepted per second
 * @param maxConnectionsByListener connection limits by listener name
 * @param connectionRateByListener connection rate limits by listener name
 * @param queuedMaxRequests maximum number of produce requests waiting to be written
 * @param queuedMaxBytes maximum total size of those requests; 0 or less to derive it from the
 *     available memory
 */
public record SocketLimits(
    int sendBufferBytes,
    int receiveBufferBytes,
    int requestMaxBytes,
    int backlog,
    int eventLoops,
    long maxIdleMs,
    int maxConnections,
    int maxConnectionsPerIp,
    Map<String, Integer> maxConnectionsByHost,
    int connectionRate,
    Map<String, Integer> maxConnectionsByListener,
    Map<String, Integer> connectionRateByListener,
    int queuedMaxRequests,
    long queuedMaxBytes) {
  private static final String EVENT_LOOPS_PROPERTY = "castellan.network.threads";
  private static final String QUEUED_REQUESTS = "queued.max.requests";
  private static final int QUEUED_REQUESTS_PER_LOOP = 128;

  /**
   * Reads the socket options and connection limits from the broker config, with or without its
   * dynamic overrides.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static SocketLimits of(Settings settings) {
    Map<String, Integer> byHost = overrides(settings.getText("max.connections.per.ip.overrides"));
    int perIp = settings.getInt("max.connections.per.ip");
    if (perIp == 0 && byHost.isEmpty()) {
      throw new ConfigException(
          "max.connections.per.ip: 0 would reject every connection. Use a positive value, or set"
              + " max.connections.per.ip.overrides");
    }
    long queuedMaxBytes = settings.getLong("queued.max.request.bytes");
    int requestMaxBytes = settings.getInt("socket.request.max.bytes");
    if (queuedMaxBytes > 0 && queuedMaxBytes < requestMaxBytes) {
      throw new ConfigException(
          "queued.max.request.bytes: "
              + queuedMaxBytes
              + " is too small. It must be -1 or at least socket.request.max.bytes ("
              + requestMaxBytes
              + ")");
    }
    int eventLoops = eventLoops(settings);
    return new SocketLimits(
        configuredOrOsDefault(settings, "socket.send.buffer.bytes"),
        configuredOrOsDefault(settings, "socket.receive.buffer.bytes"),
        requestMaxBytes,
        configuredOrOsDefault(settings, "socket.listen.backlog.size"),
        eventLoops,
        settings.getLong("connections.max.idle.ms"),
        settings.getInt("max.connections"),
        perIp,
        byHost,
        settings.getInt("max.connection.creation.rate"),
        byListener(settings, "max.connections"),
        byListener(settings, "max.connection.creation.rate"),
        settings.isSet(QUEUED_REQUESTS)
            ? settings.getInt(QUEUED_REQUESTS)
            : Math.max(settings.getInt(QUEUED_REQUESTS), QUEUED_REQUESTS_PER_LOOP * eventLoops),
        queuedMaxBytes);
  }

  /**
   * Returns a socket buffer or backlog size if the operator set it, otherwise -1 for the OS
   * default. Apache Kafka's defaults are not used, for two reasons. With its 100 KiB buffers, a
   * fast consumer needs many more system calls than with OS auto-tuning. Its backlog of 50
   * overflows when many clients connect at once, as after a restart, and the dropped clients retry
   * only after a second.
   */
  private static int configuredOrOsDefault(Settings settings, String key) {
    return settings.isSet(key) ? settings.getInt(key) : -1;
  }

  /** Returns the number of event loops for the cores that this process may use. */
  public static int eventLoops(Settings settings) {
    return eventLoops(
        settings,
        System.getProperty(EVENT_LOOPS_PROPERTY),
        Runtime.getRuntime().availableProcessors());
  }

  /**
   * Returns the number of event loops. {@code castellan.network.threads} sets it exactly, as a
   * system property or else as a config key. {@code num.network.threads} can only raise the
   * default, because event loops also do work that Apache Kafka leaves to its I/O threads.
   */
  static int eventLoops(Settings settings, @Nullable String property, int cores) {
    if (property == null && settings.isSet(EVENT_LOOPS_PROPERTY)) {
      return settings.getInt(EVENT_LOOPS_PROPERTY);
    }
    int loops = eventLoops(property, cores);
    return property == null
        ? BrokerThreadCounts.raisedBy(settings, "num.network.threads", 3, loops, cores)
        : loops;
  }

  /**
   * Returns the number of event loops that the system property or the machine gives. The default
   * leaves one core free for lanes, the JIT compiler and the OS, because event loops that compete
   * for a core cause needless wake-ups.
   *
   * @param configured the value of the system property that sets the number of event loops, or null
   */
  static int eventLoops(@Nullable String configured, int cores) {
    if (configured == null) {
      return Math.max(1, cores - 1);
    }
    if (!configured.matches("[1-9][0-9]{0,2}")) {
      throw new ConfigException(
          "-D" + EVENT_LOOPS_PROPERTY + ": " + configured + " is not a number from 1 to 999");
    }
    return Integer.parseInt(configured);
  }

  /** Returns the values of {@code listener.name.<listener>.<key>} by upper-case listener name. */
  private static Map<String, Integer> byListener(Settings settings, String key) {
    Map<String, Integer> byListener = new TreeMap<>();
    settings
        .originals()
        .forEach((name, text) -> {
          String listener = Settings.listenerOf(name);
          if (listener != null && Settings.withoutListener(name).equals(key)) {
            byListener.put(
                listener.toUpperCase(Locale.ROOT), ((Number) settings.parse(key, text)).intValue());
          }
        });
    return Map.copyOf(byListener);
  }

  private static Map<String, Integer> overrides(String text) {
    Map<String, Integer> byHost = new TreeMap<>();
    for (String entry : text.split(",", -1)) {
      if (!entry.isBlank()) {
        int colon = entry.lastIndexOf(':');
        try {
          byHost.put(
              entry.substring(0, Math.max(colon, 0)).trim(),
              Integer.valueOf(entry.substring(colon + 1).trim()));
        } catch (NumberFormatException e) {
          throw new ConfigException(
              "max.connections.per.ip.overrides: "
                  + entry.trim()
                  + " is not in the format host:count");
        }
      }
    }
    return Map.copyOf(byHost);
  }
}
