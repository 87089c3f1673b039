package io.castellan.server.zk.jmx;

import static io.castellan.server.zk.jmx.BeanAttribute.ofBoolean;
import static io.castellan.server.zk.jmx.BeanAttribute.ofDouble;
import static io.castellan.server.zk.jmx.BeanAttribute.ofInt;
import static io.castellan.server.zk.jmx.BeanAttribute.ofLong;
import static io.castellan.server.zk.jmx.BeanAttribute.ofText;
import static io.castellan.server.zk.jmx.BeanOperation.doing;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooFlush;
import io.castellan.server.config.ZooLimits;
import io.castellan.server.config.ZooThrottle;
import io.castellan.server.config.ZooTls;
import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.admin.ConfigSummary;
import io.castellan.server.zk.admin.DateText;
import io.castellan.server.zk.admin.ServerVersion;
import io.castellan.server.zk.metrics.ResponseSizes;
import io.castellan.server.zk.request.ServerStats;
import java.util.function.Supplier;

/**
 * Builds the server's main MBean, with its configuration, traffic, disk and throttling attributes.
 */
final class ServerBean {
  private ServerBean() {}

  static Bean of(AdminRooms rooms, ZooCfg config, LaneView view) {
    ZooLimits limits = config.limits();
    Bean bean = new Bean("ZooKeeper server", view);
    addIdentity(bean, rooms, config.tls());
    addConfiguration(bean, rooms.config(), limits);
    addTraffic(bean, rooms);
    addDisk(bean, rooms);
    addFlush(bean, config.flush());
    addThrottles(bean, limits.throttle());
    addOperations(bean, rooms);
    return bean;
  }

  private static void addIdentity(Bean bean, AdminRooms rooms, ZooTls tls) {
    String port = tls.port() < 0 ? "" : Integer.toString(tls.port());
    String host = tls.host().isEmpty() ? "0.0.0.0" : tls.host();
    long started = rooms.wallClockMs(rooms.startedMs());
    bean.with(ofText("Version", "Server version", () -> ServerVersion.TEXT).late())
        .with(
            ofText("StartTime", "Time at which the server started", () -> DateText.of(started))
                .late())
        .with(
            ofText(
                    "ClientPort",
                    "Plaintext client port",
                    () -> Integer.toString(rooms.config().clientPort()))
                .late())
        .with(ofText("SecureClientPort", "TLS client port", () -> port).late())
        .with(
            ofText(
                    "SecureClientAddress",
                    "TLS client address",
                    () -> port.isEmpty() ? "" : host + ":" + port)
                .late());
  }

  private static void addConfiguration(Bean bean, ConfigSummary config, ZooLimits limits) {
    bean.with(number("TickTime", "Length of a tick in milliseconds", config.tickMs()))
        .with(number("MinSessionTimeout", "Milliseconds", config.minSessionTimeoutMs()))
        .with(number("MaxSessionTimeout", "Milliseconds", config.maxSessionTimeoutMs()))
        .with(
            number(
                "MaxClientCnxnsPerHost",
                "Maximum number of connections per client address; 0 for no limit",
                config.maxClientConnections()))
        .with(
            number(
                "MaxCnxns",
                "Maximum number of client connections; 0 for no limit",
                limits.maxConnections()))
        .with(
            number("JuteMaxBufferSize", "Maximum request size in bytes", limits.maxRequestBytes()))
        .with(ofBoolean("ResponseCachingEnabled", "Whether responses are cached", false));
  }

  private static void addTraffic(Bean bean, AdminRooms rooms) {
    ServerStats stats = rooms.clients().stats();
    ResponseSizes sizes = rooms.metrics().connections().responseSizes();
    bean.with(ofLong("PacketsReceived", "Requests", stats::received))
        .with(ofLong("PacketsSent", "Number of responses and watch events sent", stats::sent))
        .with(ofDouble("AvgRequestLatency", "Milliseconds", rooms::averageLatencyMs))
        .with(ofLong("MinRequestLatency", "Milliseconds", () -> stats.latency().minMs()))
        .with(ofLong("MaxRequestLatency", "Milliseconds", () -> stats.latency().maxMs()))
        .with(
            ofLong(
                "OutstandingRequests",
                "Number of requests awaiting a response",
                () -> rooms.clients().outstanding().count()))
        .with(
            ofLong("NumAliveConnections", "Connections", () -> (long) rooms.clients().all().size()))
        .with(
            ofLong(
                "AuthFailedCount",
                "Number of failed authentications",
                () -> rooms.metrics().lane().authFailedCount()))
        .with(
            ofLong(
                    "NonMTLSRemoteConnCount",
                    "Number of plaintext connections from remote hosts",
                    rooms.metrics().connections()::plainFromElsewhere)
                .late())
        .with(
            ofLong(
                    "NonMTLSLocalConnCount",
                    "Number of plaintext connections from the local host",
                    rooms.metrics().connections()::plainFromHere)
                .late())
        .with(ofInt("LastClientResponseSize", "Bytes", sizes::last))
        .with(ofInt("MinClientResponseSize", "Bytes", sizes::min))
        .with(ofInt("MaxClientResponseSize", "Bytes", sizes::max));
  }

  private static void addDisk(Bean bean, AdminRooms rooms) {
    Supplier<Object> snapshotBytes = rooms.config()::snapshotBytes;
    Supplier<Object> logBytes = rooms.config()::logBytes;
    bean.with(
            ofLong("DataDirSize", "Size of the snapshot directory in bytes", snapshotBytes).late())
        .with(
            ofLong("LogDirSize", "Size of the transaction log directory in bytes", logBytes).late())
        .with(
            ofLong(
                "TxnLogElapsedSyncTime",
                "Duration of the last transaction log fsync in milliseconds",
                () -> rooms.metrics().log().lastForceMs()))
        .with(
            ofLong(
                "FsyncThresholdExceedCount",
                "Number of fsyncs that exceeded the warning threshold",
                () -> rooms.metrics().log().slowForceCount()));
  }

  private static void addFlush(Bean bean, ZooFlush flush) {
    bean.with(
            ofLong(
                    "FlushDelay",
                    "Maximum delay of a transaction log flush in milliseconds",
                    flush::delayMs)
                .late())
        .with(
            ofLong(
                    "MaxWriteQueuePollTime",
                    "Milliseconds without a new write after which a delayed flush starts",
                    flush::pollMs)
                .late())
        .with(
            number(
                "MaxBatchSize",
                "Number of writes at which a delayed flush starts",
                flush.maxCount()));
  }

  private static void addThrottles(Bean bean, ZooThrottle throttle) {
    ZooThrottle.Connections connections = throttle.connections();
    bean.with(
            number(
                "ConnectionMaxTokens",
                "Size of the connection throttle's token bucket; 0 disables the throttle",
                connections.tokens()))
        .with(number("ConnectionTokenFillTime", "Milliseconds", connections.fillTimeMs()))
        .with(number("ConnectionTokenFillCount", "Tokens", connections.fillCount()))
        .with(number("ConnectionFreezeTime", "Milliseconds", connections.freezeTimeMs()))
        .with(share("ConnectionDropIncrease", connections.dropIncrease()))
        .with(share("ConnectionDropDecrease", connections.dropDecrease()))
        .with(share("ConnectionDecreaseRatio", connections.decreaseRatio()));
    ZooThrottle.Requests requests = throttle.requests();
    bean.with(
            number(
                "RequestThrottleLimit",
                "Maximum number of requests in flight; 0 for no limit",
                requests.maxUnderWay()))
        .with(number("ThrottledOpWaitTime", "Milliseconds", requests.maxWaitMs()))
        .with(
            ofBoolean(
                "RequestThrottleDropStale",
                "Whether stale requests are dropped",
                requests.dropsStale()))
        .with(
            ofBoolean(
                "RequestStaleLatencyCheck",
                "Whether a request is stale once it has waited longer than its session timeout",
                requests.checksLatency()))
        .with(
            ofBoolean(
                "RequestStaleConnectionCheck",
                "Whether a request is stale once its connection is closed",
                requests.checksConnection()))
        .with(
            number(
                "LargeRequestThreshold",
                "Size in bytes at which a request counts as large; -1 for no threshold",
                throttle.large().fromBytes()))
        .with(
            number(
                "LargeRequestMaxBytes",
                "Maximum total size of large requests in flight, in bytes",
                throttle.large().maxBytes()));
  }

  private static BeanAttribute number(String name, String description, int value) {
    return ofInt(name, description, () -> value).late();
  }

  private static BeanAttribute share(String name, double value) {
    return ofDouble(name, "Connection throttle ratio, from 0 to 1", () -> value).late();
  }

  private static void addOperations(Bean bean, AdminRooms rooms) {
    ServerStats stats = rooms.clients().stats();
    bean.with(doing("resetLatency", "Reset the latency statistics", () -> stats.latency().reset()))
        .with(
            doing("resetMaxLatency", "Reset the maximum latency", () -> stats.latency().resetMax()))
        .with(
            doing(
                "resetFsyncThresholdExceedCount",
                "Reset the count of slow fsyncs",
                () -> rooms.metrics().log().resetSlowForces()))
        .with(
            doing(
                "resetAuthFailedCount",
                "Reset the count of failed authentications",
                () -> rooms.metrics().lane().resetAuthFailed()))
        .with(
            doing(
                "resetNonMTLSConnCount",
                "Reset the counts of plaintext connections",
                rooms.metrics().connections()::resetPlain))
        .with(
            doing(
                "resetStatistics",
                "Reset all server statistics",
                () -> {
                  rooms.resetServer();
                  rooms.metrics().connections().resetPlain();
                }));
  }
}
