package io.castellan.server.config;

/**
 * Limits on ZooKeeper clients.
 *
 * @param maxConnectionsPerIp maximum number of connections from one address; 0 for no limit
 * @param maxConnections maximum number of connections in total; 0 for no limit
 * @param maxOutstanding the number of outstanding requests at which the server stops reading from
 *     connections
 * @param maxRequestBytes the maximum request size ({@code jute.maxbuffer})
 * @param maxRecordExtraBytes how much larger a transaction log record may be
 * @param sessionlessTimeoutMs how long a connection may stay open without a session
 * @param throttle the connection and request throttling config
 */
public record ZooLimits(
    int maxConnectionsPerIp,
    int maxConnections,
    int maxOutstanding,
    int maxRequestBytes,
    int maxRecordExtraBytes,
    int sessionlessTimeoutMs,
    ZooThrottle throttle) {
  // The minimum value of jute.maxbuffer.extrasize; lower values are raised to this minimum. That
  // property sets how much larger than jute.maxbuffer a transaction log record may be
  // (ZOOKEEPER-1513).
  private static final int MIN_EXTRA_BYTES = 1024;

  static ZooLimits of(Settings settings) {
    int maxRequestBytes = settings.getInt("jute.maxbuffer");
    int extra =
        settings.isSet("zookeeper.jute.maxbuffer.extrasize")
            ? settings.getInt("zookeeper.jute.maxbuffer.extrasize")
            : maxRequestBytes;
    return new ZooLimits(
        settings.getInt("maxClientCnxns"),
        settings.getInt("zookeeper.maxCnxns"),
        settings.getInt("zookeeper.globalOutstandingLimit"),
        maxRequestBytes,
        Math.max(extra, MIN_EXTRA_BYTES),
        settings.getInt("zookeeper.nio.sessionlessCnxnTimeout"),
        ZooThrottle.of(settings));
  }
}
