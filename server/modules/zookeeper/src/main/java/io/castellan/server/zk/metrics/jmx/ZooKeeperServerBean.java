package io.castellan.server.zk.metrics.jmx;

import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofBoolean;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofDouble;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofInt;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofLong;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofString;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanOperation.voidOperation;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooFlush;
import io.castellan.server.config.ZooLimits;
import io.castellan.server.config.ZooThrottle;
import io.castellan.server.config.ZooTls;
import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.ZkConfigSummary;
import io.castellan.server.zk.admin.ZkDateFormat;
import io.castellan.server.zk.admin.ZkServerVersion;
import io.castellan.server.zk.metrics.ZkResponseSizeStats;
import io.castellan.server.zk.request.ServerStats;
import java.util.function.Supplier;

/**
 * Builds the server's main MBean, with its configuration, traffic, disk and throttling attributes.
 */
final class ZooKeeperServerBean {
  private ZooKeeperServerBean() {}

  static ZkDynamicMBean of(AdminContext context, ZooCfg config, LaneAttributeReader laneReader) {
    ZooLimits limits = config.limits();
    ZkDynamicMBean bean = new ZkDynamicMBean("ZooKeeper server", laneReader);
    addIdentity(bean, context, config.tls());
    addConfiguration(bean, context.config(), limits);
    addTraffic(bean, context);
    addDisk(bean, context);
    addFlush(bean, config.flush());
    addThrottles(bean, limits.throttle());
    addOperations(bean, context);
    return bean;
  }

  private static void addIdentity(ZkDynamicMBean bean, AdminContext context, ZooTls tls) {
    String port = tls.port() < 0 ? "" : Integer.toString(tls.port());
    String host = tls.host().isEmpty() ? "0.0.0.0" : tls.host();
    long started = context.wallClockMs(context.startedMs());
    bean.with(ofString("Version", "Server version", () -> ZkServerVersion.TEXT).offLane())
        .with(
            ofString(
                    "StartTime", "Time at which the server started", () -> ZkDateFormat.of(started))
                .offLane())
        .with(
            ofString(
                    "ClientPort",
                    "Plaintext client port",
                    () -> Integer.toString(context.config().clientPort()))
                .offLane())
        .with(ofString("SecureClientPort", "TLS client port", () -> port).offLane())
        .with(
            ofString(
                    "SecureClientAddress",
                    "TLS client address",
                    () -> port.isEmpty() ? "" : host + ":" + port)
                .offLane());
  }

  private static void addConfiguration(
      ZkDynamicMBean bean, ZkConfigSummary config, ZooLimits limits) {
    bean.with(constantInt("TickTime", "Length of a tick in milliseconds", config.tickMs()))
        .with(constantInt("MinSessionTimeout", "Milliseconds", config.minSessionTimeoutMs()))
        .with(constantInt("MaxSessionTimeout", "Milliseconds", config.maxSessionTimeoutMs()))
        .with(
            constantInt(
                "MaxClientCnxnsPerHost",
                "Maximum number of connections per client address; 0 for no limit",
                config.maxClientConnections()))
        .with(
            constantInt(
                "MaxCnxns",
                "Maximum number of client connections; 0 for no limit",
                limits.maxConnections()))
        .with(
            constantInt(
                "JuteMaxBufferSize", "Maximum request size in bytes", limits.maxRequestBytes()))
        .with(ofBoolean("ResponseCachingEnabled", "Whether responses are cached", false));
  }

  private static void addTraffic(ZkDynamicMBean bean, AdminContext context) {
    ServerStats stats = context.clients().stats();
    ZkResponseSizeStats sizes = context.metrics().connections().responseSizes();
    bean.with(ofLong("PacketsReceived", "Requests", stats::received))
        .with(ofLong("PacketsSent", "Number of responses and watch events sent", stats::sent))
        .with(ofDouble("AvgRequestLatency", "Milliseconds", context::averageLatencyMs))
        .with(ofLong("MinRequestLatency", "Milliseconds", () -> stats.latency().minMs()))
        .with(ofLong("MaxRequestLatency", "Milliseconds", () -> stats.latency().maxMs()))
        .with(
            ofLong(
                "OutstandingRequests",
                "Number of requests awaiting a response",
                () -> context.clients().outstanding().count()))
        .with(
            ofLong(
                "NumAliveConnections", "Connections", () -> (long) context.clients().all().size()))
        .with(
            ofLong(
                "AuthFailedCount",
                "Number of failed authentications",
                () -> context.metrics().requestProcessing().authFailedCount()))
        .with(
            ofLong(
                    "NonMTLSRemoteConnCount",
                    "Number of plaintext connections from remote hosts",
                    context.metrics().connections()::remotePlaintextCount)
                .offLane())
        .with(
            ofLong(
                    "NonMTLSLocalConnCount",
                    "Number of plaintext connections from the local host",
                    context.metrics().connections()::localPlaintextCount)
                .offLane())
        .with(ofInt("LastClientResponseSize", "Bytes", sizes::last))
        .with(ofInt("MinClientResponseSize", "Bytes", sizes::min))
        .with(ofInt("MaxClientResponseSize", "Bytes", sizes::max));
  }

  private static void addDisk(ZkDynamicMBean bean, AdminContext context) {
    Supplier<Object> snapshotBytes = context.config()::snapshotBytes;
    Supplier<Object> logBytes = context.config()::logBytes;
    bean.with(
            ofLong("DataDirSize", "Size of the snapshot directory in bytes", snapshotBytes)
                .offLane())
        .with(
            ofLong("LogDirSize", "Size of the transaction log directory in bytes", logBytes)
                .offLane())
        .with(
            ofLong(
                "TxnLogElapsedSyncTime",
                "Duration of the last transaction log fsync in milliseconds",
                () -> context.metrics().txnLog().lastFsyncMs()))
        .with(
            ofLong(
                "FsyncThresholdExceedCount",
                "Number of fsyncs that exceeded the warning threshold",
                () -> context.metrics().txnLog().slowFsyncCount()));
  }

  private static void addFlush(ZkDynamicMBean bean, ZooFlush flush) {
    bean.with(
            ofLong(
                    "FlushDelay",
                    "Maximum delay of a transaction log flush in milliseconds",
                    flush::delayMs)
                .offLane())
        .with(
            ofLong(
                    "MaxWriteQueuePollTime",
                    "Milliseconds without a new write after which a delayed flush starts",
                    flush::pollMs)
                .offLane())
        .with(
            constantInt(
                "MaxBatchSize",
                "Number of writes at which a delayed flush starts",
                flush.maxCount()));
  }

  private static void addThrottles(ZkDynamicMBean bean, ZooThrottle throttle) {
    ZooThrottle.Connections connections = throttle.connections();
    bean.with(
            constantInt(
                "ConnectionMaxTokens",
                "Size of the connection throttle's token bucket; 0 disables the throttle",
                connections.tokens()))
        .with(constantInt("ConnectionTokenFillTime", "Milliseconds", connections.fillTimeMs()))
        .with(constantInt("ConnectionTokenFillCount", "Tokens", connections.fillCount()))
        .with(constantInt("ConnectionFreezeTime", "Milliseconds", connections.freezeTimeMs()))
        .with(constantRatio("ConnectionDropIncrease", connections.dropIncrease()))
        .with(constantRatio("ConnectionDropDecrease", connections.dropDecrease()))
        .with(constantRatio("ConnectionDecreaseRatio", connections.decreaseRatio()));
    ZooThrottle.Requests requests = throttle.requests();
    bean.with(
            constantInt(
                "RequestThrottleLimit",
                "Maximum number of requests in flight; 0 for no limit",
                requests.maxUnderWay()))
        .with(constantInt("ThrottledOpWaitTime", "Milliseconds", requests.maxWaitMs()))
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
            constantInt(
                "LargeRequestThreshold",
                "Size in bytes at which a request counts as large; -1 for no threshold",
                throttle.large().fromBytes()))
        .with(
            constantInt(
                "LargeRequestMaxBytes",
                "Maximum total size of large requests in flight, in bytes",
                throttle.large().maxBytes()));
  }

  private static ZkMBeanAttribute constantInt(String name, String description, int value) {
    return ofInt(name, description, () -> value).offLane();
  }

  private static ZkMBeanAttribute constantRatio(String name, double value) {
    return ofDouble(name, "Connection throttle ratio, from 0 to 1", () -> value).offLane();
  }

  private static void addOperations(ZkDynamicMBean bean, AdminContext context) {
    ServerStats stats = context.clients().stats();
    bean.with(
            voidOperation(
                "resetLatency", "Reset the latency statistics", () -> stats.latency().reset()))
        .with(
            voidOperation(
                "resetMaxLatency", "Reset the maximum latency", () -> stats.latency().resetMax()))
        .with(
            voidOperation(
                "resetFsyncThresholdExceedCount",
                "Reset the count of slow fsyncs",
                () -> context.metrics().txnLog().resetSlowFsyncCount()))
        .with(
            voidOperation(
                "resetAuthFailedCount",
                "Reset the count of failed authentications",
                () -> context.metrics().requestProcessing().resetAuthFailed()))
        .with(
            voidOperation(
                "resetNonMTLSConnCount",
                "Reset the counts of plaintext connections",
                context.metrics().connections()::resetPlaintextCounts))
        .with(
            voidOperation(
                "resetStatistics",
                "Reset all server statistics",
                () -> {
                  context.resetServerStats();
                  context.metrics().connections().resetPlaintextCounts();
                }));
  }
}
