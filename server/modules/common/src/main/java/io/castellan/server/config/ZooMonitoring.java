package io.castellan.server.config;

import java.util.Set;

/**
 * ZooKeeper's monitoring config.
 *
 * @param prometheus whether {@code metricsProvider.className} names Apache's Prometheus provider,
 *     which opens the metrics port
 * @param prometheusHost the address of the metrics port
 * @param prometheusPort the metrics port
 * @param jvmMetrics whether JVM metrics are exported too
 * @param pauseMonitor whether JVM pauses are monitored
 * @param pauseSleepMs the sleep interval of the pause monitor
 * @param pauseInfoMs a longer pause is logged at INFO
 * @param pauseWarnMs a longer pause is logged at WARN
 */
public record ZooMonitoring(
    boolean prometheus,
    String prometheusHost,
    int prometheusPort,
    boolean jvmMetrics,
    boolean pauseMonitor,
    long pauseSleepMs,
    long pauseInfoMs,
    long pauseWarnMs) {
  private static final String PROVIDER = "metricsProvider.className";
  private static final String PROMETHEUS =
      "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  private static final Set<String> NON_EXPORTING_PROVIDERS =
      Set.of(
          "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
          "org.apache.zookeeper.metrics.impl.NullMetricsProvider");

  static ZooMonitoring of(Settings settings) {
    String provider = settings.getText(PROVIDER);
    boolean prometheus = provider.equals(PROMETHEUS);
    if (!prometheus && !NON_EXPORTING_PROVIDERS.contains(provider)) {
      throw new ConfigException(
          PROVIDER
              + ": "
              + provider
              + " is not supported. Castellan cannot load custom metrics providers; use a built-in"
              + " one, such as "
              + PROMETHEUS);
    }
    if (prometheus
        && settings.isSet("metricsProvider.httpsPort")
        && !settings.isSet("metricsProvider.httpPort")) {
      throw new ConfigException(
          "metricsProvider.httpsPort is set, but metrics are served over plain HTTP only. Set"
              + " metricsProvider.httpPort to accept that, or remove metricsProvider.className");
    }
    return new ZooMonitoring(
        prometheus,
        settings.getText("metricsProvider.httpHost"),
        settings.getInt("metricsProvider.httpPort"),
        settings.getBoolean("metricsProvider.exportJvmInfo"),
        settings.getBoolean("jvm.pause.monitor"),
        settings.getLong("jvm.pause.sleep.time.ms"),
        settings.getLong("jvm.pause.info-threshold.ms"),
        settings.getLong("jvm.pause.warn-threshold.ms"));
  }
}
